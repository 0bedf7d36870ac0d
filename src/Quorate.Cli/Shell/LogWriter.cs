using System.Text;

namespace Quorate.Cli.Shell;

/// <summary>Writes the log of a shell's embedded node without disturbing the input line.</summary>
internal sealed class LogWriter(Action<string> write) : TextWriter
{
    /// <inheritdoc/>
    public override Encoding Encoding => Encoding.UTF8;

    /// <inheritdoc/>
    public override void Write(char value) => write($"{value}");

    /// <inheritdoc/>
    public override void Write(string? value) => write(value ?? "");
}
