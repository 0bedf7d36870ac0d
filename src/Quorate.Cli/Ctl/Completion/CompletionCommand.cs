using System.CommandLine;
using Quorate.Cli.Platform;

namespace Quorate.Cli.Ctl.Completion;

/// <summary>
/// <c>quorate completion SHELL</c>. Each script passes the line up to the cursor to <see cref="Candidates"/>, and
/// completes file names if there are no results. The script quotes the results, because keys are untrusted data that
/// the shell must never execute.
/// </summary>
internal static class CompletionCommand
{
    private const string Bash = """
        _quorate() {
          local line=${COMP_LINE:0:COMP_POINT} word typed
          # Bash replaces only what follows the last ":" or "=", and closes an open quote by itself.
          local before=${line%"$2"}
          typed=${before##*[!\\] }
          COMPREPLY=()
          while IFS= read -r word; do
            [[ $word == */ ]] && compopt -o nospace 2>/dev/null
            if [[ $before == *[\'\"] ]]; then
              [[ $word == *[\'\"\$\`\\!]* ]] || COMPREPLY+=("$word")
            else
              printf -v word %q "$word"
              COMPREPLY+=("${word#"$typed"}")
            fi
          done < <("$1" __complete "$line" 2>/dev/null)
        }
        complete -o default -F _quorate quorate
        """;

    private const string Zsh = """
        #compdef quorate
        _quorate() {
          local -a found
          found=(${(f)"$(${words[1]} __complete "${words[1,CURRENT-1]} $QIPREFIX$PREFIX" 2>/dev/null)"})
          (( $#found )) || { _files; return }
          compadd -S '' -- ${(M)found:#*/}
          compadd -- ${found:#*/}
          return 0
        }
        if [[ $funcstack[1] == _quorate ]]; then _quorate "$@"; else compdef _quorate quorate; fi
        """;

    private const string Fish = """
        function __quorate_complete
            set -l program (commandline -opc)[1]
            $program __complete (commandline -cp | string collect) 2>/dev/null | string match -r '.+'
            or __fish_complete_path (commandline -ct)
        end
        complete -c quorate -f -a '(__quorate_complete)'
        """;

    private const string PowerShell = """
        Register-ArgumentCompleter -Native -CommandName quorate -ScriptBlock {
            param($word, $command, $cursor)
            $length = $cursor - $command.Extent.StartOffset
            $line = $command.Extent.Text.PadRight($length).Substring(0, $length)
            & $command.CommandElements[0].Value __complete $line 2>$null | ForEach-Object {
                $safe = [System.Management.Automation.Language.CodeGeneration]::EscapeSingleQuotedStringContent($_)
                $text = if ($_ -match '^[\w./=-]+$') { $_ } else { "'$safe'" }
                [System.Management.Automation.CompletionResult]::new($text, $_, 'ParameterValue', $_)
            }
        }
        """;

    public static Command Create(CliContext context)
    {
        var shell = new Argument<string>("SHELL")
        {
            Description = "The shell. For example, add `source <(quorate completion bash)` to ~/.bashrc.",
        };
        shell.AcceptOnlyFromAmong("bash", "zsh", "fish", "pwsh", "powershell");
        shell.HelpName = "SHELL";
        var command = new Command("completion", "Print a tab completion script for bash, zsh, fish or pwsh.")
        {
            shell,
        };
        command.SetAction(parsed => context.Out.WriteLine(parsed.GetRequiredValue(shell) switch
        {
            "bash" => Bash,
            "zsh" => Zsh,
            "fish" => Fish,
            _ => PowerShell,
        }));
        return command;
    }
}
