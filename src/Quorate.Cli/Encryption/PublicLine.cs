using System.Buffers.Text;
using System.Text.RegularExpressions;

namespace Quorate.Cli.Encryption;

/// <summary>Recognizes key files whose first line anyone could know or guess.</summary>
internal static partial class PublicLine
{
    // A random key in base64 is rarely longer than this, and an OpenPGP key with its signature always is.
    private const int RandomLettersMax = 128;
    private const int PacketStartLetters = 8;

    /// <summary>Returns what the first line is, such as "a comment"; null if it may be a secret.</summary>
    /// <param name="first">The first line.</param>
    /// <param name="rest">The later lines, without the white space around them.</param>
    public static string? Describe(string first, string rest)
    {
        var hasMoreLines = rest.Length > 0;
        if (KeyOfKnownForm().IsMatch(first) || IsOpenPgpKey(first, first.Length + rest.Length))
        {
            return "the start of a public key, a certificate or another key with a known form";
        }

        var isComment = hasMoreLines
            ? CommentMark().IsMatch(first) || IsRuler(first)
            : first.StartsWith("# ", StringComparison.Ordinal);
        return isComment ? "a comment" : null;
    }

    private static bool IsRuler(string line) =>
        line.All(letter => letter == line[0]) || !line.Any(char.IsLetterOrDigit);

    // The tag of a public key's packet, a length of one or two bytes, and the key's version.
    private static bool IsOpenPgpKey(string first, int letters) =>
        letters > RandomLettersMax && Base64.IsValid(first.AsSpan(0, PacketStartLetters))
        && Convert.FromBase64String(first[..PacketStartLetters]) is [0x98, _, 4 or 5 or 6, ..]
            or [0x99, _, _, 4 or 5 or 6, ..] or [0xc6, < 0xc0, 4 or 5 or 6, ..] or [0xc6, >= 0xc0, _, 4 or 5 or 6, ..];

    // A base64 key can start with slashes, so those count only if something follows that base64 lacks.
    [GeneratedRegex(@"^(#|;|--|/\*|//.*[^A-Za-z0-9+/=])")]
    private static partial Regex CommentMark();

    // Armor, SSH and age keys, and the fixed starts of OpenSSH's and of DER's base64.
    [GeneratedRegex(
        @"^(-----BEGIN |(ssh|ecdsa|sk)-\S+ AAAA|age1[a-z0-9]{58}\z|b3BlbnNzaC1rZXktdjE|AAAA[BC]3NzaC1"
        + @"|MII[A-J].{2}(AN|CC|IB)|MCowBQYDK2|MFkwEwYHKoZI)")]
    private static partial Regex KeyOfKnownForm();
}
