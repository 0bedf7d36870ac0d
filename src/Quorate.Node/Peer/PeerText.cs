using System.Text.Unicode;

namespace Quorate.Node;

/// <summary>Fits a human-readable message into a string field of a peer frame.</summary>
internal static class PeerText
{
    private const string Ellipsis = "...";

    /// <summary>Drops control characters and shortens a long message between words, so that no id is split.</summary>
    public static string Fit(string message, int bytesMax)
    {
        var text = string.Concat(message.Where(static letter => !char.IsControl(letter)));
        Utf8.FromUtf16(text, stackalloc byte[bytesMax - Ellipsis.Length], out var fitting, out _);
        if (fitting == text.Length)
        {
            return text;
        }

        var boundary = text.AsSpan(0, fitting).LastIndexOfAny(' ', ',');
        return text[..(boundary > fitting / 2 ? boundary + 1 : fitting)] + Ellipsis;
    }
}
