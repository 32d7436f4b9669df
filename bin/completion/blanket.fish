# Fish completion for blanket. `blanket completion --line` prints one `WORD<tab>DESCRIPTION` line
# per candidate, or `:files` to request file name completion.
function __blanket
    set -l line (commandline --cut-at-cursor --current-process | string collect)
    for found in (blanket completion --line "$line" 2>/dev/null)
        if test "$found" = :files
            __fish_complete_path (commandline --cut-at-cursor --current-token)
        else
            echo $found
        end
    end
end
complete --command blanket --no-files --arguments '(__blanket)'
