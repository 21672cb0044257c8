#compdef grapevine
local -a found
found=(${(f)"$(grapevine --complete "${(@)words[2,CURRENT]}" 2>/dev/null)"})
if [[ $found[1] == :files ]]; then
  _files
else
  found=("${(@)found/$'\t'/:}")
  _describe grapevine found
fi
