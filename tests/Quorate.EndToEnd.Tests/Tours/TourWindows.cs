using System.Text;

namespace Quorate.EndToEnd.Tests.Tours;

/// <summary>
/// Shell functions that type into the interactive programs that a documentation page starts. Each program runs in a
/// "window": a pseudo-terminal created by <c>script</c>, or a pipe to its standard input. With a pipe, no prompt shows
/// where a command's output ends. So a second command with known output is sent as an end marker.
/// </summary>
internal static class TourWindows
{
    /// <summary>
    /// The environment variable that selects whether interactive programs run in pseudo-terminals: <c>yes</c> or
    /// <c>no</c>.
    /// </summary>
    public const string AreTerminals = "TOUR_TERMINALS";

    /// <summary>
    /// The environment variable that names the folder where the output of interactive programs is captured.
    /// </summary>
    public const string Room = "TOUR_WINDOWS";

    /// <summary>
    /// Shell functions that start an interactive program (<c>open_window NAME PROGRAM</c>) and send it a line
    /// (<c>type_at NAME LINE</c>).
    /// </summary>
    public const string Functions = """
        nl=$'\n'
        declare -A keys shown pids
        prompt='KeyValue> '
        known='help quit'
        end=$prompt

        # What was shown since the last answer, as a person sees it: a line that is drawn again hides what it was, and
        # the node's log is not what is asked for.
        said() {
          tail -c "+$((shown[$1] + 1))" "$TOUR_WINDOWS/$1" | LC_ALL=C sed -e 's/.*\x1b\[K//' \
            -e 's/\x1b\[[0-9;?]*[A-Za-z]//g' -e 's/\x1b[=>]//g' -e 's/\r//g' -e '/^[0-9-]*T[0-9:.]*Z /d'
        }

        # Waits for the end of an answer that begins behind $2.
        await_answer() {
          local tries=0 text
          until text=$(said "$1"; printf x) && text=${text%x} && [[ $text == *"$2"*"$end" ]]; do
            if ! kill -0 "${pids[$1]}" 2>/dev/null; then
              end= await_gone "$1" "$2"
              return
            fi
            [ $((tries += 1)) -lt 1200 ] || { answer="$text (and nothing more)"; return 1; }
            sleep 0.05
          done
          take_answer "$text" "$2" "$1"
        }

        await_gone() {
          local text
          wait "${pids[$1]}" || echo "$1 (pid ${pids[$1]}) exited with code $?"
          text=$(said "$1"; printf x)
          take_answer "${text%x}" "$2" "$1"
        }

        take_answer() {
          answer=${1#*"$2"}
          answer=${answer%"$end"}
          while [[ $answer == *"$nl" ]]; do answer=${answer%"$nl"}; done
          shown[$3]=$(wc -c <"$TOUR_WINDOWS/$3")
        }

        open_window() {
          local file=$TOUR_WINDOWS/$1 begin="exec $2" fd
          [ ! -e "$file" ] || { mv "$file" "$file.${pids[$1]}"; rm "$file.keys"; }
          mkfifo "$file.keys"
          shown[$1]=0
          if [ "$TOUR_TERMINALS" = yes ]; then
            TERM=xterm script -qefc "$begin" /dev/null <"$file.keys" >"$file" 2>&1 &
          else
            [ "$end" != "$prompt" ] || end=$(quorate shell -n -c "$known")$nl
            bash -c "$begin" <"$file.keys" >"$file" 2>&1 &
          fi
          pids[$1]=$!
          exec {fd}>"$file.keys"
          keys[$1]=$fd
          [ "$TOUR_TERMINALS" = yes ] || printf '%s\n' "$known" >&"$fd"
          await_answer "$1" ''
        }

        type_at() {
          if [ "$TOUR_TERMINALS" = yes ]; then
            printf '%s\r' "$2" >&"${keys[$1]}"
            await_answer "$1" "$prompt$2$nl"
          else
            printf '%s\n%s\n' "$2" "$known" >&"${keys[$1]}"
            await_answer "$1" ''
          fi
        }

        """;

    /// <summary>Returns the shell code that types one command into its window and checks the output.</summary>
    public static string Of(TourCommand command)
    {
        var (does, line) = (command.OpensWindow ? "open_window" : "type_at", command.Line);
        return $"""
            {does} {command.Window} {TourScript.Quoted(command.Text)} || failed {line} "stopped: $answer"
            [[ $answer$nl =~ {Pattern(command)} ]] || failed {line} "printed '$answer'"

            """;
    }

    private static string Pattern(TourCommand command)
    {
        var pattern = new StringBuilder("^");
        foreach (var line in (command.Answer ?? "").Split('\n'))
        {
            pattern.Append(line == TourCommand.Left
                ? "(.*$nl)?"
                : string.Join("[^$nl]*", line.Split(TourCommand.Left).Select(TourScript.Quoted)) + "$nl");
        }

        // The program's startup banner is not checked.
        return command is { OpensWindow: true, Answer: "" } ? "^" : $"{pattern}$";
    }
}
