using System.Runtime.CompilerServices;

namespace Quorate.Simulator;

/// <summary>
/// A failure message that is formatted only if the condition is false, because checks run millions of times per seed.
/// </summary>
[InterpolatedStringHandler]
internal ref struct Because
{
    private string? _words;

    public Because(int literalLength, int formattedCount, bool condition, out bool isWanted) => isWanted = !condition;

    public static implicit operator Because(string words) => new() { _words = words };

    public void AppendLiteral(string words) => _words += words;

    public void AppendFormatted<T>(T value, string? format = null) =>
        _words += value is IFormattable shaped ? shaped.ToString(format, null) : value?.ToString();

    public override readonly string ToString() => _words ?? "";
}
