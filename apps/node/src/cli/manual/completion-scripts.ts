/* The scripts only pass words to complete.ts and show its answer, so an installed one fits later releases too. */

/** The shells that have completion. */
export type Shell = "bash" | "zsh" | "fish";

const BASH = `_holdfast() {
  local words lines line
  # COMP_WORDS is also split at ":", "=" and "@". The dot keeps an empty last word.
  IFS=$' \\t' read -a words <<< "\${COMP_LINE:0:COMP_POINT}."
  words[-1]=\${words[-1]%.}
  mapfile -t lines < <("\${1/#\\~/$HOME}" __complete -- "\${words[@]:1}" 2>/dev/null)
  COMPREPLY=()
  for line in "\${lines[@]:1}"; do
    line=\${line%%$'\\t'*}
    COMPREPLY+=("\${line:\${#words[-1]}-\${#2}}")
  done
  if [[ \${lines[0]-} == paths ]]; then compopt -o default; fi
}
complete -F _holdfast holdfast`;

const ZSH = `#compdef holdfast
_holdfast() {
  local -a lines candidates
  local result=1 tab=$'\\t'
  lines=("\${(@f)$(\${~words[1]} __complete -- "\${(@Q)words[2,CURRENT-1]}" "$PREFIX" 2>/dev/null)}")
  candidates=(\${\${lines[2,-1]}/$tab/:})
  _describe holdfast candidates && result=0
  if [[ $lines[1] == paths ]]; then
    compset -P 1 '--*='
    _files && result=0
  fi
  return result
}
if [[ $funcstack[1] == _holdfast ]]; then _holdfast; else compdef _holdfast holdfast; fi`;

const FISH = `function __holdfast_answer
    set -l words (commandline -opc)
    set -l current (commandline -ct)
    set -l program (string replace -r '^~' -- $HOME $words[1])
    set -g __holdfast_lines ($program __complete -- $words[2..] "$current" 2>/dev/null)
    test "$__holdfast_lines[1]" != paths
end
complete -c holdfast -e
complete -c holdfast -n __holdfast_answer -f
complete -c holdfast -a '(__holdfast_answer; string join \\n -- $__holdfast_lines[2..])'`;

/** The script of each shell. */
export const COMPLETION_SCRIPTS: Readonly<Record<Shell, string>> = { bash: BASH, zsh: ZSH, fish: FISH };
