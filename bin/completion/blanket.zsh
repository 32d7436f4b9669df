#compdef blanket
# Zsh completion for blanket. `blanket completion --line` prints one `WORD<tab>DESCRIPTION` line
# per candidate, or `:files` to request file name completion.
_blanket() {
  local line="${(j: :)words[1,CURRENT-1]} $PREFIX"
  local -a found=("${(@f)$(blanket completion --line "$line" 2> /dev/null)}")
  if [[ $found[1] == :files ]]; then
    _files
    return
  fi
  [[ -n $found[1] ]] || return 1
  found=("${(@)found//:/\\:}")
  found=("${(@)found/$'\t'/:}")
  _describe blanket found
}
if [[ $funcstack[1] == _blanket ]]; then _blanket "$@"; else compdef _blanket blanket; fi
