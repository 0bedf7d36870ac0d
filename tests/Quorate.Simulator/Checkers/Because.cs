using System.Runtime.CompilerServices;

namespace Quorate.Simulator;

/// <summary>
/// The words of an objection, put together only when its condition is false: checkers ask millions of times a seed.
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
