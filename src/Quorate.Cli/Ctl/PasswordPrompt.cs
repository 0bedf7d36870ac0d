using System.Text;
using Quorate.Cli.Errors;
using Quorate.Cli.Platform;
using Quorate.Cli.Text;

namespace Quorate.Cli.Ctl;

/// <summary>Reads a password from the terminal without echo, or as one line from redirected standard input.</summary>
internal static class PasswordPrompt
{
    private const int BytesMax = 64 * 1024;

    /// <summary>Returns the password, or null at the end of the input.</summary>
    /// <param name="context">The terminal. The prompt goes to standard error, and only if a person is typing.</param>
    /// <param name="prompt">The prompt, such as <c>Password: </c>.</param>
    /// <exception cref="CommandException">The user pressed Ctrl-C.</exception>
    public static string? Read(CliContext context, string prompt)
    {
        using var capture = context.CaptureKeys();
        if (capture is null && !context.IsInteractive)
        {
            return ReadLine(context.RawIn);
        }

        context.Error.Write(TerminalText.Escape(prompt));
        context.Error.Flush();
        try
        {
            return ReadKeys(context.ReadKey);
        }
        catch (InvalidOperationException)
        {
            return null;
        }
        finally
        {
            context.Error.WriteLine();
        }
    }

    private static string? ReadKeys(Func<ConsoleKeyInfo> readKey)
    {
        var typed = new StringBuilder();
        while (true)
        {
            switch (readKey())
            {
                case { Key: ConsoleKey.Enter } or { KeyChar: '\r' or '\n' }:
                    return typed.ToString();
                case { KeyChar: '\x03' }:
                    throw new CommandException("interrupted; nothing was done");
                case { KeyChar: '\x04' } when typed.Length == 0:
                    return null;
                case { KeyChar: '\x15' }: // Ctrl-U
                    typed.Clear();
                    break;
                case { Key: ConsoleKey.Backspace } when typed.Length > 0:
                    typed.Length -= typed.Length > 1 && char.IsLowSurrogate(typed[^1]) ? 2 : 1;
                    break;
                case { KeyChar: var character } when character == '\t' || !char.IsControl(character):
                    typed.Append(character);
                    break;
            }
        }
    }

    // Reads one byte at a time, because the input after the password belongs to the command.
    private static string? ReadLine(Stream input)
    {
        var line = new List<byte>();
        int next;
        while ((next = input.ReadByte()) is not (-1 or '\n'))
        {
            line.Add(line.Count < BytesMax
                ? (byte)next
                : throw CommandException.Usage("the password on standard input is longer than 64 KiB"));
        }

        return next == -1 && line.Count == 0
            ? null
            : Encoding.UTF8.GetString([.. line]).TrimStart('\uFEFF').TrimEnd('\r');
    }
}
