using Quorate.Cli.Terminal;

namespace Quorate.Cli.Dev;

/// <summary>Line-based output for files and pipes. It accepts no input.</summary>
internal sealed class PlainFront(TextWriter output) : IDevFront
{
    public void PrintLine(ScreenLine line)
    {
        output.WriteLine(line.Text);
        output.Flush();
    }

    public void Show(DevSnapshot snapshot)
    {
        // Do not print the cluster's status table to a file or pipe. The nodes' log lines already show the changes.
    }

    public string? Press(ConsoleKeyInfo key) => null;

    public void Dispose()
    {
    }
}
