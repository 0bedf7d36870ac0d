using System.Text;

namespace Quorate.Mvcc;

/// <summary>
/// Applies the commands of client transactions. They commit a transaction, reserve keys, protect a revision from
/// compaction, or release such a reservation or protection.
/// </summary>
internal static class TransactionApplier
{
    /// <summary>
    /// Applies the command at log index <paramref name="index"/>. A malformed command is passed as null.
    /// </summary>
    public static ApplyResult Apply(WriteBatch batch, Command? command, ulong index, ReadOnlySpan<byte> principal)
    {
        switch (command)
        {
            case CommitCommand commit:
                return new CommitApplier(batch, commit).Apply();
            case ClaimCommand claim:
                // The server may revoke other users' claims, but not those of a user with the root role.
                var isByAdmin = batch.Tables.Auth.PermissionsOf(Encoding.UTF8.GetString(principal)).IsRoot;
                return new ApplyResult { Error = Grant(batch, claim, index, isByAdmin) };
            case ReleaseCommand release:
                var isRevokedByServer = Encoding.UTF8.GetString(principal) == AuthTable.System;
                batch.Work.RevokedClaims += isRevokedByServer ? 1 : 0;
                batch.Replace(batch.Tables.Claims.Without(release));
                return default;
            default:
                return new ApplyResult { Error = ApplyError.Malformed };
        }
    }

    private static ApplyError Grant(WriteBatch batch, ClaimCommand claim, ulong index, bool isByAdmin)
    {
        var error = new TxnConditions(batch.Reader, batch.Revision)
            .ValidateRevision(claim.Revision.Value, batch.ReadFloors.Base);
        if (error != ApplyError.None)
        {
            return error;
        }

        // Copy the key ranges, because they point into the log entry, whose bytes are valid only during apply.
        var terms = claim with
        {
            Revision = claim.Revision == Revision.None ? batch.Revision : claim.Revision,
            Spans = [.. claim.Spans.Select(static span => new KeySpan(span.Key.ToArray(), span.RangeEnd.ToArray()))],
        };
        error = batch.Tables.Claims.Grant(new Claim(terms, index) { IsByAdmin = isByAdmin }, out var table);
        batch.Replace(table);
        return error;
    }
}
