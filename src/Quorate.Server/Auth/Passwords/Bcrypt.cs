using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace Quorate.Server;

/// <summary>Password hashes in etcd's format. Hashing is slow by design, so it runs only on a hashing thread.</summary>
internal static partial class Bcrypt
{
    /// <summary>bcrypt ignores the rest of a longer password.</summary>
    public const int PasswordBytesMax = 72;

    /// <summary>Hashes a password with a new salt.</summary>
    public static byte[] Hash(string password, int cost)
    {
        RequireHashingThread();
        var salt = BCrypt.Net.BCrypt.GenerateSalt(cost, bcryptMinorRevision: 'a');
        return Encoding.ASCII.GetBytes(BCrypt.Net.BCrypt.HashPassword(Significant(password), salt));
    }

    /// <summary>Checks a password against a hash that <see cref="CostOf"/> accepts.</summary>
    public static bool Verify(string password, ReadOnlySpan<byte> hash)
    {
        RequireHashingThread();
        return BCrypt.Net.BCrypt.Verify(Significant(password), Encoding.ASCII.GetString(hash));
    }

    /// <summary>The cost of a hash, or null if it is not a bcrypt hash.</summary>
    public static int? CostOf(ReadOnlySpan<byte> hash) =>
        hash.Length == 60 && Format().Match(Encoding.ASCII.GetString(hash)) is { Success: true } match
            ? int.Parse(match.Groups[1].ValueSpan, CultureInfo.InvariantCulture)
            : null;

    /// <summary>
    /// Returns a dummy hash. Checking a password against it takes as long as against a real hash of the same cost.
    /// </summary>
    public static byte[] Decoy(int cost) =>
        Encoding.ASCII.GetBytes(string.Create(CultureInfo.InvariantCulture, $"$2a${cost:D2}${new string('.', 53)}"));

    /// <summary>
    /// Truncates a long password. Its hash stays the same, because bcrypt uses only the first 72 bytes. Unpaired
    /// surrogates are replaced, as they are when a password is sent as UTF-8.
    /// </summary>
    public static string Significant(string password) => Encoding.UTF8.GetString(
        Encoding.UTF8.GetBytes(password, 0, Math.Min(password.Length, PasswordBytesMax + 1)));

    private static void RequireHashingThread()
    {
        if (!HashingThreads.IsCurrent)
        {
            throw new InvalidOperationException($"Passwords must be hashed through {nameof(HashingThreads)}.");
        }
    }

    [GeneratedRegex(@"^\$2[abxy]\$(0[4-9]|[12][0-9]|3[01])\$[./A-Za-z0-9]{53}\z")]
    private static partial Regex Format();
}
