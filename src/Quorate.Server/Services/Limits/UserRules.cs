using System.Net;
using Quorate.Mvcc;
using Quorate.Node;

namespace Quorate.Server.Services;

/// <summary>A user's limits, and the two throttles that enforce the user's request rate on this member.</summary>
/// <param name="Policy">The limits.</param>
/// <param name="Rejecting">Counts ordinary requests, such as puts. Above the rate limit, they are rejected.</param>
/// <param name="Delaying">
/// Counts requests that free resources, such as deletes, or that clients would not retry. Above the rate limit, they
/// are delayed but still served. They are counted separately so that a flood of ordinary requests cannot delay them.
/// </param>
internal sealed record UserLimit(UserPolicy Policy, Throttle Rejecting, Throttle Delaying)
{
    public Failure TooFast { get; } = Exceeded(
        Policy, LimitRejections.Rate, Policy.MaxRequestsPerSecond, "send fewer requests");

    public Failure TooManyWatchers { get; } = Exceeded(
        Policy, LimitRejections.Watchers, Policy.MaxWatchers, "cancel unused watches");

    public Failure TooManyLeases { get; } = Exceeded(
        Policy, LimitRejections.Leases, Policy.MaxLeases, "revoke unused leases");

    private static Failure Exceeded(UserPolicy policy, string reason, long max, string advice) => new(
        FailureCode.LimitExceeded,
        $"{ErrorTexts.LimitExceeded}user \"{policy.User}\" has {reason.Replace('_', '-')} {max}; {advice}, or ask an "
        + "administrator to raise the limit")
    {
        Reason = reason,
    };
}

/// <summary>Finds the limits of a caller in the current policy table, without a lock or an allocation.</summary>
internal sealed class UserRules(IHostedMember member, TimeProvider time)
{
    private readonly Lock _gate = new();
    private volatile Lookup _lookup = new(PolicyTable.Empty, [], []);

    /// <summary>The name under which a caller is counted: its user, or else its address.</summary>
    public static string NameOf(Caller caller) => caller.User ?? caller.Credentials.ToString();

    /// <summary>The limits of a caller; null if it has none.</summary>
    public UserLimit? Find(Caller caller)
    {
        var lookup = _lookup;
        if (ReadTable() != lookup.Table)
        {
            lookup = Rebuild();
        }

        // Caller.Node makes the server's own requests, which are never limited.
        if (lookup.ByName.Count == 0 || ReferenceEquals(caller, Caller.Node))
        {
            return null;
        }

        // A policy can name an IP address, which applies to the clients there that have no user.
        if (caller is { User: null, Credentials.Address: { } address })
        {
            return lookup.ByAddress.GetValueOrDefault(address);
        }

        return lookup.ByName.GetValueOrDefault(NameOf(caller));
    }

    /// <summary>
    /// Parses a policy's name as an IP address; null if it is a user name. TryParse alone would also accept a user name
    /// such as "42" as an address.
    /// </summary>
    public static IPAddress? AddressIn(string name) =>
        IPAddress.TryParse(name, out var address) && (name.Contains(':') || name == $"{address}") ? address : null;

    private PolicyTable ReadTable()
    {
        try
        {
            return member.Policies;
        }
        catch (Exception gone) when (gone is MemberRestartingException or ObjectDisposedException)
        {
            return _lookup.Table;
        }
    }

    private Lookup Rebuild()
    {
        lock (_gate)
        {
            var next = new Lookup(ReadTable(), [], []);
            foreach (var policy in next.Table.Users)
            {
                // An unchanged policy keeps its throttles, so that a rebuild does not reset its user's rate.
                var limit = _lookup.ByName.GetValueOrDefault(policy.User) is { } old && old.Policy == policy
                    ? old
                    : new UserLimit(policy, new Throttle(time), new Throttle(time));
                next.ByName[policy.User] = limit;
                if (AddressIn(policy.User) is { } address)
                {
                    // A dual-stack listener reports IPv4 clients by their mapped addresses.
                    next.ByAddress[address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address] = limit;
                    next.ByAddress[address.MapToIPv6()] = limit;
                }
            }

            _lookup = next;
            return next;
        }
    }

    private sealed record Lookup(
        PolicyTable Table, Dictionary<string, UserLimit> ByName, Dictionary<IPAddress, UserLimit> ByAddress);
}
