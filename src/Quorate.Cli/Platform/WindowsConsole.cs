using System.Text;

namespace Quorate.Cli.Platform;

/// <summary>
/// Makes the output on Windows UTF-8 with line feeds, as on other systems. By default .NET uses the console's code
/// page, which replaces most non-ASCII characters with question marks, also in a pipe.
/// </summary>
internal sealed class WindowsConsole : IDisposable
{
    private readonly Encoding? _previous;

    public WindowsConsole()
    {
        var utf8 = new UTF8Encoding(encoderShouldEmitUTF8Identifier: false);
        if (!Console.IsOutputRedirected || !Console.IsErrorRedirected)
        {
            _previous = Console.OutputEncoding;
            Console.OutputEncoding = utf8;
        }

        Console.SetOut(new StreamWriter(Console.OpenStandardOutput(), utf8) { AutoFlush = true, NewLine = "\n" });
        Console.SetError(new StreamWriter(Console.OpenStandardError(), utf8) { AutoFlush = true, NewLine = "\n" });
    }

    /// <summary>Restores the code page, which belongs to the console and would outlast this process.</summary>
    public void Dispose()
    {
        if (_previous is not null)
        {
            Console.OutputEncoding = _previous;
        }
    }
}
