# Completes the command grapevine in bash.
_grapevine() {
  local word words
  # COMP_WORDS is also split at each = and :.
  read -ra words <<<"${COMP_LINE:0:COMP_POINT}_"
  words[${#words[@]}-1]=${words[${#words[@]}-1]%_}
  COMPREPLY=()
  while IFS=$'\t' read -r word _; do
    if [ "$word" = :files ]; then compopt -o default; else COMPREPLY+=("$word"); fi
  done < <(grapevine --complete "${words[@]:1}" 2>/dev/null)
}
complete -F _grapevine grapevine
