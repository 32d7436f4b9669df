# Bash completion for blanket. `blanket completion --line` prints one `WORD<tab>DESCRIPTION` line
# per candidate, or `:files` to request file name completion.
_blanket() {
  local line=${COMP_LINE:0:COMP_POINT} found
  # readline replaces only the text after the last word-break character, such as a flag's =.
  local typed=${line##*[[:space:]]}
  local kept=${typed%"${typed##*[$COMP_WORDBREAKS]}"}
  COMPREPLY=()
  while IFS= read -r found; do
    if [[ $found == :files ]]; then
      compopt -o default
      return
    fi
    found=${found%%$'\t'*}
    COMPREPLY+=("${found#"$kept"}")
  done < <(blanket completion --line "$line" 2> /dev/null)
}
complete -F _blanket blanket
