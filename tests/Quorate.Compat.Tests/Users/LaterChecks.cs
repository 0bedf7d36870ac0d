using Google.Protobuf;
using Quorate.Protocol;

namespace Quorate.Compat.Tests.Users;

/// <summary>A request that Quorate must reject although etcd 3.4.23 may accept it.</summary>
/// <param name="Rule">The check that 3.4.23 lacks.</param>
/// <param name="Error">The exact status and message.</param>
internal sealed record Rejection(string Rule, string Error);

/// <summary>
/// Predicts the rejections that Quorate makes and etcd 3.4.23 does not. To learn whether the user has a permission,
/// each check sends etcd a probe request that needs the same permission and changes nothing.
/// </summary>
/// <param name="ask">Sends a request to etcd as the caller.</param>
/// <param name="keysOf">Reads the keys of a lease from etcd, or of all leases for null.</param>
/// <param name="certificateOnly">The users that were added without a password.</param>
internal sealed class LaterChecks(
    Func<IMessage, Task<string>> ask, Func<long?, Task<ByteString[]>> keysOf, IReadOnlySet<string> certificateOnly)
{
    public const string Denied = "PermissionDenied: etcdserver: permission denied";
    public const string OldRevision = "InvalidArgument: etcdserver: revision of auth store is old";

    private const string StaleJwt = "an outdated JWT cannot manage users and roles";
    private const string Login = "leases and empty transactions need a user";
    private const string Compaction = "compaction needs root";
    private const string Nested = "nested transactions are checked";
    private const string PrevKv = "prev_kv of a put in a transaction needs read permission";
    private const string Attach = "a put with a lease in a transaction needs write permission for the lease's keys";
    private const string LeaseKeys = "listing leases or their keys needs read permission for the keys";
    private const string Renewal = "renewing a lease needs write permission for its keys";
    private const string OpenWatch = "a watch from a key onwards needs permission for the whole range";
    private const string LongPassword = "a new password has at most 72 bytes";
    private const string UnusedPassword = "a user without a password cannot get one";
    private const string EmptyRange = "the range of a permission is not empty";

    private static readonly ByteString FromKey = ByteString.CopyFrom(0);

    public static IReadOnlyList<string> Rules { get; } =
        [Login, Compaction, Nested, PrevKv, Attach, LeaseKeys, Renewal, OpenWatch, LongPassword, EmptyRange];

    public static IReadOnlyList<string> JwtOutcomes { get; } = [StaleJwt, OldRevision];

    /// <summary>
    /// Returns the rejection expected from Quorate because of a check that etcd 3.4.23 lacks, or null if both servers
    /// must return the same response.
    /// </summary>
    public async Task<Rejection?> FindAsync(IMessage request)
    {
        await foreach (var (rule, error) in CheckAsync(request))
        {
            if (error is not null)
            {
                return new Rejection(rule, error);
            }
        }

        return null;
    }

    private async IAsyncEnumerable<(string Rule, string? Error)> CheckAsync(IMessage request)
    {
        switch (request)
        {
            case AuthenticateRequest or PutRequest or RangeRequest or DeleteRangeRequest:
                break;
            case CompactionRequest:
                yield return (Login, await WhyUnknownAsync());
                yield return (Compaction, await WhyNotRootAsync());
                break;
            case TxnRequest txn:
                if (txn.Compare.Count == 0 && txn.Success.Concat(txn.Failure).All(static one => one.RequestTxn != null))
                {
                    yield return (Login, await WhyUnknownAsync());
                }

                await foreach (var check in CheckAsync(txn, isNested: false))
                {
                    yield return check;
                }

                break;
            case LeaseGrantRequest or LeaseRevokeRequest or LeaseKeepAliveRequest or LeaseTimeToLiveRequest
                or LeaseLeasesRequest:
                yield return (Login, await WhyUnknownAsync());
                yield return request switch
                {
                    LeaseKeepAliveRequest renew => (Renewal, await ProbeLeaseAsync(renew.ID, Write)),
                    LeaseTimeToLiveRequest { Keys: true } look => (LeaseKeys, await ProbeLeaseAsync(look.ID, Read)),
                    LeaseLeasesRequest => (LeaseKeys, await ProbeLeaseAsync(lease: null, Read)),
                    _ => (Login, null),
                };
                break;
            case WatchRequest { CreateRequest: var watch }:
                if (watch.RangeEnd == FromKey)
                {
                    yield return (OpenWatch, await ProbeAsync(new() { RequestRange = Range(watch.Key, FromKey) }));
                }

                break;
            default:
                yield return (StaleJwt, await WhyUnknownAsync() is OldRevision ? OldRevision : null);
                if (FindInvalid(request) is { } invalid)
                {
                    yield return (invalid.Rule, await WhyNotRootAsync() ?? invalid.Error);
                }

                break;
        }
    }

    private async IAsyncEnumerable<(string Rule, string? Error)> CheckAsync(TxnRequest txn, bool isNested)
    {
        foreach (var compare in isNested ? txn.Compare : [])
        {
            yield return (Nested, await ProbeAsync(new() { RequestRange = Range(compare.Key, compare.RangeEnd) }));
        }

        foreach (var operation in txn.Success.Concat(txn.Failure))
        {
            if (operation.RequestTxn is { } nested)
            {
                await foreach (var check in CheckAsync(nested, isNested: true))
                {
                    yield return check;
                }

                continue;
            }

            yield return (Nested, isNested ? await ProbeAsync(operation) : null);
            if (operation.RequestPut is { } put)
            {
                yield return (PrevKv, put.PrevKv ? await ProbeAsync(Read(put.Key)) : null);
                yield return (Attach, put.Lease != 0 ? await ProbeLeaseAsync(put.Lease, Write) : null);
            }
        }
    }

    private Rejection? FindInvalid(IMessage request) => request switch
    {
        AuthUserAddRequest { Password.Length: > 72, Options: not { NoPassword: true } }
            or AuthUserChangePasswordRequest { Password.Length: > 72 } =>
            new(LongPassword, "Unknown: bcrypt: password length exceeds 72 bytes"),
        AuthUserChangePasswordRequest { Password.Length: > 0 } change when certificateOnly.Contains(change.Name) => new(
            UnusedPassword,
            "FailedPrecondition: this user was added with --no-password and cannot have one; add another user and "
            + "grant it the same roles"),
        AuthRoleGrantPermissionRequest { Perm: { RangeEnd: { IsEmpty: false } end, Key: var key } }
            when end != FromKey && key.Span.SequenceCompareTo(end.Span) >= 0 =>
            new(EmptyRange, "InvalidArgument: etcdserver: invalid auth management"),
        _ => null,
    };

    private static RangeRequest Range(ByteString key, ByteString end) => new() { Key = key, RangeEnd = end };

    private static RequestOp Read(ByteString key) => new() { RequestRange = Range(key, ByteString.Empty) };

    private static RequestOp Write(ByteString key) => new() { RequestPut = new PutRequest { Key = key } };

    private static string? ErrorOf(string response) => response.StartsWith('{') ? null : response;

    // The probe has no effect: etcd authorizes both branches, but runs only the empty success branch.
    private async Task<string?> ProbeAsync(RequestOp operation) =>
        ErrorOf(await ask(new TxnRequest { Failure = { operation } }));

    private async Task<string?> ProbeLeaseAsync(long? lease, Func<ByteString, RequestOp> operation) =>
        ErrorOf(await ask(new TxnRequest { Failure = { (await keysOf(lease)).Select(operation) } }));

    private async Task<string?> WhyUnknownAsync() =>
        await ProbeAsync(Read(FromKey)) is { } error and not Denied ? error : null;

    private async Task<string?> WhyNotRootAsync() => ErrorOf(await ask(new AuthUserListRequest()));
}
