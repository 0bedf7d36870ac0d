using System.Net;
using System.Text;
using System.Text.Unicode;

namespace Quorate.Orleans;

/// <summary>Escapes names, so that different names never share a key. See docs/format/orleans.md.</summary>
internal static class KeySegment
{
    public static string Escape(string name) => name.Replace("%", "%25").Replace("/", "%2F").Replace("+", "%2B");

    /// <summary>Returns two segments: the grain's type and its key.</summary>
    public static string Escape(GrainId grain) => $"{Escape(grain.Type.AsSpan())}/{Escape(grain.Key.AsSpan())}";

    public static byte[] Unescape(string segment)
    {
        var bytes = Encoding.UTF8.GetBytes(segment);
        return WebUtility.UrlDecodeToBytes(bytes, 0, bytes.Length);
    }

    private static string Escape(ReadOnlySpan<byte> name) => Utf8.IsValid(name)
        ? Escape(Encoding.UTF8.GetString(name))
        : string.Concat(name.ToArray().Select(static value => $"%{value:X2}"));
}
