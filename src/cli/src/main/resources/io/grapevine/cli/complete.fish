# Completes the command grapevine in fish.
function __grapevine_complete
    set -l words (commandline -opc)
    set -l begun (commandline -ct)
    set -l found (grapevine --complete $words[2..] "$begun" 2>/dev/null)
    if test "$found[1]" = :files
        __fish_complete_path "$begun"
    else
        string join \n -- $found
    end
end
complete -c grapevine -f -a '(__grapevine_complete)'
