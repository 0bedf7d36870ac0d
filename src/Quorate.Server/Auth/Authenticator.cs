using System.Runtime.InteropServices;
using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Server;

/// <summary>
/// Turns the credentials of a request into its caller, for every API. A token or password overrides a certificate.
/// Known credentials are checked synchronously, so this may run on an I/O thread.
/// </summary>
/// <param name="member">Supplies the users and the simple tokens.</param>
/// <param name="passwords">Checks passwords.</param>
/// <param name="simple">Checks simple tokens.</param>
/// <param name="jwt">Checks JWTs; null if this member uses simple tokens.</param>
internal sealed class Authenticator(
    IHostedMember member, PasswordChecker passwords, SimpleTokenTracker simple, JwtTokens? jwt)
{
    private static readonly TimeSpan LeaderWait = TimeSpan.FromSeconds(2);

    private static readonly Failure Behind = new(
        FailureCode.NoLeader, "this member cannot check the credentials until it has caught up; use another member");

    // The checksums of tokens and passwords seen while auth was off, used to recognize new credentials.
    private readonly int[] _ignored = new int[1024];

    /// <summary>How long the read may take that brings this member's users and tokens up to date.</summary>
    public TimeSpan CatchUpTimeout { get; init; } = LeaderWait;

    /// <summary>
    /// Identifies the caller. If the credentials are invalid, the result has its <see cref="Caller.Error"/> set.
    /// </summary>
    /// <remarks>
    /// A certificate identifies its user even while auth is off, so that the user's streams stay open when auth is
    /// enabled.
    /// </remarks>
    public ValueTask<Caller> AuthenticateAsync(Credentials credentials, CancellationToken cancellationToken) =>
        TryAuthenticate(credentials) is { } caller ? new(caller)
        : credentials is { Forwarded: not null, Presented.PeerLookup: { } lookup }
            ? AuthenticateForwardedAsync(credentials, lookup.Value, cancellationToken)
            : CheckAsync(credentials, cancellationToken);

    /// <summary>Like <see cref="AuthenticateAsync"/>, but returns null instead of waiting.</summary>
    public Caller? TryAuthenticate(Credentials credentials)
    {
        if (credentials is { Forwarded: not null, Presented.PeerLookup: not null })
        {
            return null;
        }

        try
        {
            return credentials is { Token: null, Basic: null }
                ? OfCertificate(credentials)
                : FindKnown(credentials, member.Auth);
        }
        catch (Exception gone) when (gone is MemberRestartingException or ObjectDisposedException)
        {
            return Reject(credentials, Behind);
        }
    }

    // Identifies the caller by the certificate's common name. Credentials with an old auth revision are rejected as
    // outdated, so use the highest possible revision. The certificate then works even if its user is created later.
    private static Caller OfCertificate(Credentials credentials) =>
        credentials.Certificate?.CommonName is { Length: > 0 } name && !AuthTable.IsReserved(name)
            ? Accept(credentials, name, ulong.MaxValue)
            : new Caller(credentials);

    private static Caller Accept(Credentials credentials, string user, ulong revision) =>
        new(credentials) { User = user, AuthRevision = revision };

    private static Caller Reject(Credentials credentials, Failure error) => new(credentials) { Error = error };

    private async ValueTask<Caller> AuthenticateForwardedAsync(
        Credentials credentials, Task<VerifiedCertificate> sender, CancellationToken cancellationToken) =>
        await AuthenticateAsync(credentials with { Presented = await sender }, cancellationToken);

    // The fast path: identifies the caller without waiting. Returns null if the member must first verify a JWT
    // signature, hash a password, or catch up with the log.
    private Caller? FindKnown(Credentials credentials, AuthTable table)
    {
        if (!table.IsEnabled)
        {
            return IsNewWhileOff(credentials) ? null : OfCertificate(credentials);
        }

        if (credentials.Token is not { } token)
        {
            return credentials.TryGetPassword(out var name, out var password) && table.Users.Find(name) is { } known
                && passwords.IsCached(credentials.Address, name, password, known.PasswordHash.Span)
                    ? Accept(credentials, known.Name, table.Revision)
                    : null;
        }

        if (jwt is null)
        {
            return simple.Touch(token, table) is { } user ? Accept(credentials, user, table.Revision) : null;
        }

        return jwt.Find(token) is { } claims && !claims.IsAheadOf(table.Revision)
            ? OfClaims(credentials, claims, table)
            : null;
    }

    // Whether this token or password has not been seen before while auth was disabled. If so, auth may just have been
    // enabled, and this member must catch up with the log to find out.
    private bool IsNewWhileOff(Credentials credentials) => _ignored[SlotOf(credentials, out var code)] != code;

    private int SlotOf(Credentials credentials, out int code)
    {
        code = (int)Crc32C.Of(MemoryMarshal.AsBytes((credentials.Token ?? credentials.Basic!).AsSpan()));
        return code & (_ignored.Length - 1);
    }

    private async ValueTask<Caller> CheckAsync(Credentials credentials, CancellationToken cancellationToken)
    {
        try
        {
            if (!member.Auth.IsEnabled)
            {
                await CatchUpAsync(cancellationToken);
                if (!member.Auth.IsEnabled)
                {
                    _ignored[SlotOf(credentials, out var code)] = code;
                    return OfCertificate(credentials);
                }
            }

            return await (credentials.Token is not { } token ? CheckPasswordAsync(credentials, cancellationToken)
                : jwt is null ? CheckSimpleAsync(credentials, token, cancellationToken)
                : CheckJwtAsync(credentials, token, cancellationToken));
        }
        catch (Exception gone) when (gone is MemberRestartingException or ObjectDisposedException)
        {
            return Reject(credentials, Behind);
        }
    }

    private async Task<Caller> CheckPasswordAsync(Credentials credentials, CancellationToken cancellationToken)
    {
        if (!credentials.TryGetPassword(out var name, out var password))
        {
            return Reject(credentials, AuthFailures.WrongPassword);
        }

        // Try to bring the auth table up to date. Without a quorum that fails, and the password is checked against the
        // local table anyway, so that an operator can still read the node's status.
        await CatchUpAsync(cancellationToken);
        var user = member.Auth.Users.Find(name);
        var error = await passwords.CheckAsync(
            credentials.Address, name, password, user?.PasswordHash ?? default, cancellationToken);

        // The password may have changed while the check was queued.
        var table = member.Auth;
        return error is null && table.Users.Find(name)?.PasswordRevision == user!.PasswordRevision
            ? Accept(credentials, name, table.Revision)
            : Reject(credentials, error ?? AuthFailures.WrongPassword);
    }

    private async Task<Caller> CheckSimpleAsync(
        Credentials credentials, string token, CancellationToken cancellationToken)
    {
        // The token may only look unknown or expired because this member has not yet applied its creation or renewal.
        // In that case, catch up with the log before checking it.
        var mayBeNewer = SimpleTokenTracker.IndexOf(token) > member.Raft.Applied.Value
            || simple.HasExpired(token, member.Auth);
        var isCurrent = !mayBeNewer || await CatchUpAsync(cancellationToken);
        var table = member.Auth;
        return simple.Touch(token, table) is { } user
            ? Accept(credentials, user, table.Revision)
            : Reject(credentials, isCurrent ? AuthFailures.InvalidToken : Behind);
    }

    private async Task<Caller> CheckJwtAsync(Credentials credentials, string token, CancellationToken cancellationToken)
    {
        if ((jwt!.Find(token) ?? await jwt.VerifyAsync(token)) is not { } claims)
        {
            return Reject(credentials, AuthFailures.InvalidToken);
        }

        var table = member.Auth;
        if (claims.IsAheadOf(table.Revision))
        {
            if (!await CatchUpAsync(cancellationToken))
            {
                return Reject(credentials, Behind);
            }

            // Reload the auth table after catching up. If the JWT's auth revision is still higher than the table's, an
            // external issuer created the JWT. Like etcd, Quorate allows such tokens.
            table = member.Auth;
            claims.CaughtUpAt = table.Revision;
        }

        return OfClaims(credentials, claims, table);
    }

    private Caller OfClaims(Credentials credentials, JwtClaims claims, AuthTable table) =>
        !jwt!.IsCurrent(claims) || AuthTable.IsReserved(claims.User) ? Reject(credentials, AuthFailures.InvalidToken)
        : claims.Revision < table.Revision ? Reject(credentials, AuthFailures.OldRevision)
        : Accept(credentials, claims.User, table.Revision);

    // Waits until this member has applied all committed entries, using ReadIndex. A simple token contains the log index
    // of its creation, but waiting for that index instead would let a forged token cause a long wait.
    private async Task<bool> CatchUpAsync(CancellationToken cancellationToken) =>
        (member.Raft.Leader != NodeId.None || await member.WaitForLeaderAsync(LeaderWait, cancellationToken))
        && (await member.ReadIndexAsync(CatchUpTimeout)).Confirmed;
}
