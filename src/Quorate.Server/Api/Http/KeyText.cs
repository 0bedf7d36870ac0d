using System.Buffers.Text;
using System.Text;
using System.Text.Unicode;

namespace Quorate.Server.Api.Http;

/// <summary>Formats keys for error messages.</summary>
internal static class KeyText
{
    private const int BytesMax = 200;

    /// <summary>Formats a key as text, or as base64url if it is not UTF-8. Long keys are truncated.</summary>
    public static string Shown(ReadOnlySpan<byte> key)
    {
        if (!Utf8.IsValid(key))
        {
            return key.Length <= BytesMax
                ? Base64Url.EncodeToString(key)
                : Base64Url.EncodeToString(key[..BytesMax]) + "...";
        }

        return key.Length <= BytesMax ? Encoding.UTF8.GetString(key) : Encoding.UTF8.GetString(key[..BytesMax]) + "...";
    }
}
