using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;

namespace Shared;

/// <summary>The message of an invariant. Its values are evaluated and formatted only if the invariant fails.</summary>
/// <remarks>
/// Every member is inlined and passes only the builder on, so the struct stays in a register and needs no zeroing.
/// </remarks>
[InterpolatedStringHandler]
internal readonly struct InvariantMessage
{
    private readonly StringBuilder? _text;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public InvariantMessage(int literalLength, int formattedCount, bool condition, out bool isViolated)
    {
        isViolated = !condition;
        _text = condition ? null : new StringBuilder(literalLength + formattedCount);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void AppendLiteral(string text) => Append(_text!, text);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void AppendFormatted<T>(T value) => Append(_text!, value);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public override string ToString() => _text!.ToString();

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static void Append<T>(StringBuilder text, T value) => text.Append(CultureInfo.InvariantCulture, $"{value}");
}
