using System.Text;

namespace Quorate.Mvcc;

/// <summary>
/// Which permissions each command needs. The service layer checks them before it proposes a command, and apply checks
/// them again, because users, roles and the keys of a lease can change in between. Unlisted commands are denied.
/// </summary>
internal static class CommandPolicy
{
    /// <summary>The feature level from which apply rejects credentials that predate a password change.</summary>
    public const uint PasswordCheckLevel = 6;

    /// <summary>Whether a principal may propose a command while authentication is enabled.</summary>
    /// <param name="user">The principal's permissions.</param>
    /// <param name="command">The command.</param>
    /// <param name="view">The current state. It may be null unless <see cref="NeedsView"/> is true.</param>
    public static bool Allows(UserPermissions user, Command command, ReadView? view)
    {
        StoreInvariant.Holds(
            view is not null || !NeedsView(user, command), $"authorizing a {command.GetType().Name} needs a read view");
        var claims = view is null ? ClaimTable.Empty : SharedClaims(view.Claims, view.Root.FeatureLevel);
        return new Check(user, view?.Root.Leased ?? default, claims).Allows(command);
    }

    /// <summary>
    /// Whether authorizing the command may need a read view, to find the keys that are attached to a lease or reserved
    /// by a transaction.
    /// </summary>
    public static bool NeedsView(UserPermissions user, Command command) =>
        !user.IsRoot && command is not (PutCommand { Lease: 0 } or DeleteRangeCommand or AuthCommand);

    /// <summary>Whether a principal may read all keys of a lease, as listing them requires.</summary>
    public static bool CanReadLease(UserPermissions user, long lease, ReadView view) =>
        user.IsKnown && user.CoversLease(KeyAccess.Read, view.Root.Leased, lease);

    /// <summary>
    /// Authorizes a committed command while authentication is enabled. Checking a put allocates no memory.
    /// </summary>
    public static ApplyError Authorize(WriteBatch batch, ReadOnlyMemory<byte> payload)
    {
        var headBytes = CommandHead.TryRead(payload.Span, out var head, out var kind, out var principal);
        if (headBytes == 0)
        {
            return ApplyError.Malformed;
        }

        if (principal.IsEmpty)
        {
            // The servers' own commands have no user, and need no permission.
            return IsOnlySentByClients(kind) ? ApplyError.UserNameEmpty : ApplyError.None;
        }

        // No user has such a long name. The check also bounds the stackalloc below.
        if (principal.Length > AuthLimits.NameBytesMax)
        {
            return ApplyError.PermissionDenied;
        }

        Span<char> name = stackalloc char[principal.Length];
        name = name[..Encoding.UTF8.GetChars(principal, name)];
        var user = batch.Tables.Auth.PermissionsOf(name, head.AuthRevision);
        if (batch.FeatureLevel >= PasswordCheckLevel && user.IsKnown
            && batch.Tables.Auth.Users.Find(name)?.PasswordRevision > head.AuthRevision)
        {
            // The password has changed since this request was authenticated.
            return ApplyError.CredentialsRevoked;
        }

        return Allows(user, kind, payload[headBytes..], batch) switch
        {
            null => ApplyError.Malformed,
            true => ApplyError.None,

            // A client without credentials gets a different error than a user who lacks permission.
            false => name is AuthTable.Anonymous ? ApplyError.UserNameEmpty : ApplyError.PermissionDenied,
        };
    }

    // Whether only clients send this kind of command. Such a command is rejected if it names no user, which happens
    // when the proposing member did not yet know that authentication was enabled.
    // Members also send other kinds themselves, such as compactions and lease revokes. Those always name a user when
    // they come from a client, so one without a user is internal and is allowed.
    internal static bool IsOnlySentByClients(byte kind) => kind is CommandFormat.Put or CommandFormat.DeleteRange
        or CommandFormat.Txn or CommandFormat.Commit or CommandFormat.Claim or CommandFormat.LeaseGrant
        or CommandFormat.Downgrade or CommandFormat.Auth or CommandFormat.Policy or CommandFormat.Purge;

    // Returns whether the user may run the command, or null if the command is malformed.
    private static bool? Allows(UserPermissions user, byte kind, ReadOnlyMemory<byte> body, WriteBatch batch)
    {
        // A put is the most common command, so it is checked without decoding it into an object.
        if (kind == CommandFormat.Put)
        {
            if (!PutReader.TryRead(body.Span, out var put))
            {
                return null;
            }

            return CheckOf(mayUseLeases: put.Lease != 0).AllowsPut(put);
        }

        var command = new CommandReader(body).ReadWhole(kind);
        return command is null ? null : CheckOf(mayUseLeases: true).Allows(command);

        // Reading batch.Leased freezes the index of leased keys, so skip it if no lease will be checked.
        Check CheckOf(bool mayUseLeases) => new(
            user, mayUseLeases && !user.IsRoot ? batch.Leased : default,
            SharedClaims(batch.Tables.Claims, batch.FeatureLevel));
    }

    // Returns the claims (compaction pins and key reservations) that must be protected from other users. Below feature
    // level UserIds.Level, that is all of them, because users share one namespace of transaction ids. From that level
    // on, each user has separate ids, so the result is empty.
    private static ClaimTable SharedClaims(ClaimTable claims, uint featureLevel) =>
        featureLevel < UserIds.Level ? claims : ClaimTable.Empty;

    private struct Check(UserPermissions user, LeaseKeys.Version leased, ClaimTable claims)
    {
        // The last lease that passed the permission check. Cached because a transaction's puts often share a lease.
        private long _writableLease;

        public bool Allows(Command command) => user == UserPermissions.System || command switch
        {
            // This is a login, so the caller is not authenticated yet.
            AuthCommand.IssueToken => true,
            _ when !user.IsKnown => false,
            PutCommand put => AllowsPut(PutReader.Of(put)),
            DeleteRangeCommand delete => AllowsDelete(delete),
            TxnCommand txn => AllowsTxn(txn),
            CommitCommand commit => AllowsCommit(commit),
            ClaimCommand claim => CanWriteAll(claim.Spans) && CanEndClaims(claim.TransactionId),
            ReleaseCommand release => CanEndClaims(release.TransactionId),

            // Access to a lease depends on its keys, and a new lease has none.
            LeaseGrantCommand => true,
            LeaseRenewCommand renew => CanWriteLease(renew.Id),
            LeaseRevokeCommand revoke => CanWriteLease(revoke.Id),
            CompactCommand or AlarmCommand or DowngradeCommand or AuthCommand or PolicyCommand => user.IsRoot,
            PurgeCommand => user.IsRoot,
            _ => false,
        };

        // As in etcd, a user can attach a key only to a lease that the user could revoke.
        public bool AllowsPut(in PutReader put) =>
            user.CanWrite(put.Key, []) && (!put.PrevKv || user.CanRead(put.Key, [])) && CanWriteLease(put.Lease);

        private readonly bool AllowsDelete(DeleteRangeCommand delete) =>
            user.CanWrite(delete.Key.Span, delete.RangeEnd.Span)
            && (!delete.PrevKv || user.CanRead(delete.Key.Span, delete.RangeEnd.Span));

        private bool AllowsTxn(TxnCommand txn) =>
            CanCompare(txn.Compares) && AllowsBranch(txn.Success) && AllowsBranch(txn.Failure);

        private bool AllowsBranch(IReadOnlyList<TxnOperation> operations)
        {
            foreach (var operation in operations.ToSpan())
            {
                var isAllowed = operation switch
                {
                    TxnOperation.Put put => AllowsPut(PutReader.Of(put.Command)),
                    TxnOperation.DeleteRange delete => AllowsDelete(delete.Command),
                    TxnOperation.Range range => user.CanRead(range.Query.Key.Span, range.Query.RangeEnd.Span),
                    TxnOperation.Txn nested => AllowsTxn(nested.Command),
                    _ => false,
                };
                if (!isAllowed)
                {
                    return false;
                }
            }

            return true;
        }

        private bool AllowsCommit(CommitCommand commit)
        {
            foreach (var put in commit.Puts)
            {
                if (!AllowsPut(PutReader.Of(put)))
                {
                    return false;
                }
            }

            // Adjusting a counter needs read permission as well as write permission, because the outcome reveals
            // whether the stored value is a counter.
            var counters = commit.Adjusts.Select(static adjust => new KeySpan(adjust.Key));
            return CanCompare(commit.Conditions) && CanReadAll(commit.Reads.Concat(counters))
                && CanWriteAll(commit.Removes.Concat(counters)) && CanEndClaims(commit.TransactionId);
        }

        // Ending or replacing a key reservation requires write permission on the reserved keys. Merely knowing the id
        // of another user's transaction must not be enough.
        private readonly bool CanEndClaims(ulong transactionId) =>
            transactionId == 0 || CanWriteAll(claims.ReservedBy(transactionId));

        private bool CanWriteLease(long lease)
        {
            if (lease != 0 && lease != _writableLease && user.CoversLease(KeyAccess.Write, leased, lease))
            {
                _writableLease = lease;
            }

            return lease == 0 || lease == _writableLease;
        }

        private readonly bool CanCompare(IReadOnlyList<TxnCompare> compares)
        {
            foreach (var compare in compares.ToSpan())
            {
                if (!user.CanRead(compare.Key.Span, compare.RangeEnd.Span))
                {
                    return false;
                }
            }

            return true;
        }

        private readonly bool CanReadAll(IEnumerable<KeySpan> spans)
        {
            var permissions = user;
            return spans.All(span => permissions.CanRead(span.Key.Span, span.RangeEnd.Span));
        }

        private readonly bool CanWriteAll(IEnumerable<KeySpan> spans)
        {
            var permissions = user;
            return spans.All(span => permissions.CanWrite(span.Key.Span, span.RangeEnd.Span));
        }
    }
}
