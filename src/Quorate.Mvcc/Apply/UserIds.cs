using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;

namespace Quorate.Mvcc;

/// <summary>
/// Gives each user separate request ids and transaction ids, so that no user can replay, replace or detect those of
/// another. Apply stores a hash of the id and the user's name; see docs/format/commands.md.
/// </summary>
internal static class UserIds
{
    /// <summary>The feature level from which each user has separate request ids and transaction ids.</summary>
    public const uint Level = 6;

    /// <summary>
    /// Returns the id under which a request's result is stored. If per-user ids apply, this is a hash of the request id
    /// and the user's name. Otherwise it is the request id itself.
    /// </summary>
    public static UInt128 ScopeRequest(WriteBatch batch, ReadOnlySpan<byte> principal, UInt128 id) =>
        UsesPerUserIds(batch, principal) ? Hash(principal, id) : id;

    /// <summary>
    /// Finds the stored result of a request. It looks under the user's own request ids first, then under the anonymous
    /// ones. Returns null if there is none.
    /// </summary>
    public static ApplyResult? FindResult(ReadView view, string? user, in CommandHead head)
    {
        var id = new UInt128(head.Request, head.Session);
        return (user is null ? null : view.Sessions.Find(Hash(Encoding.UTF8.GetBytes(user), id)))
            ?? view.Sessions.Find(id);
    }

    /// <summary>Whether a user's request id has a stored result, so that no command with it writes again.</summary>
    public static bool HasResult(ReadView view, string? user, in CommandHead head)
    {
        var id = new UInt128(head.Request, head.Session);
        var isScoped = user is not null && view.Root.FeatureLevel >= Level && view.Auth.IsEnabled;
        return view.Sessions.Find(isScoped ? Hash(Encoding.UTF8.GetBytes(user!), id) : id) is not null;
    }

    /// <summary>
    /// Replaces the transaction id in an authorized command with a per-user id. Commands from the root role are not
    /// changed, so that root can release any listed compaction pin or key reservation by its stored id.
    /// </summary>
    public static Command? ScopeClaims(WriteBatch batch, ReadOnlySpan<byte> principal, Command? command)
    {
        // A transaction id of 0 means that the commit has no claims to release, so it must stay 0.
        if (!UsesPerUserIds(batch, principal) || command is CommitCommand { TransactionId: 0 }
            || batch.Tables.Auth.PermissionsOf(Encoding.UTF8.GetString(principal)).IsRoot)
        {
            return command;
        }

        return command switch
        {
            CommitCommand commit => commit with { TransactionId = Scope(principal, commit.TransactionId) },
            ClaimCommand claim => claim with { TransactionId = Scope(principal, claim.TransactionId) },
            ReleaseCommand release => release with { TransactionId = Scope(principal, release.TransactionId) },
            _ => command,
        };
    }

    private static bool UsesPerUserIds(WriteBatch batch, ReadOnlySpan<byte> principal) =>
        !principal.IsEmpty && batch.FeatureLevel >= Level && batch.Tables.Auth.IsEnabled;

    // Never returns 0, because a transaction id of 0 means "no transaction".
    private static ulong Scope(ReadOnlySpan<byte> principal, ulong id) => Math.Max(1, (ulong)Hash(principal, id));

    // The hash must be cryptographic. Otherwise, a user could choose an id that collides with another user's. The
    // stackalloc is safe, because authorization has already limited the length of the user's name.
    private static UInt128 Hash(ReadOnlySpan<byte> principal, UInt128 id)
    {
        const int IdBytes = 16;
        Span<byte> input = stackalloc byte[IdBytes + principal.Length];
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        BinaryPrimitives.WriteUInt128LittleEndian(input, id);
        principal.CopyTo(input[IdBytes..]);
        SHA256.HashData(input, hash);
        return BinaryPrimitives.ReadUInt128LittleEndian(hash);
    }
}
