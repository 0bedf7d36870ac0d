using Quorate.Mvcc;
using Quorate.Node;

namespace Quorate.Server.Services;

/// <summary>A user's policy, and the user's usage on this member.</summary>
internal sealed record UserPolicyUsage(UserPolicy Policy, (long Watchers, long Leases) Used);

/// <summary>All policies with their usage at one revision.</summary>
internal sealed record PolicyList(
    Revision Revision, IReadOnlyList<PrefixReport> Prefixes, IReadOnlyList<UserPolicyUsage> Users);

/// <summary>Changes and lists the policies of prefixes and users.</summary>
internal sealed class PolicyCalls(IHostedMember member, KvCalls kv, UserLimits limits)
{
    private static readonly Failure NoSubject = Failure.Invalid("a policy needs either a prefix or a user");

    private static readonly Failure NoSetting = Failure.Invalid("set at least one limit, or how long to keep history");

    /// <summary>
    /// Creates or changes a policy. A null command means that the request did not name either a prefix or a user, and
    /// is rejected.
    /// </summary>
    public ValueTask<Outcome<ApplyResult>> SetAsync(PolicyCommand? change, CallOptions options) => change switch
    {
        null => new(NoSubject),
        { Problem: { } problem } => new(Failure.Invalid(problem)),
        // Each kind of policy has three settings, and null leaves one unchanged.
        { Settings: [null, null, null] } => new(NoSetting),
        _ => kv.WriteAsync(change, options),
    };

    /// <summary>
    /// Removes the policy of a prefix or a user. <see cref="ApplyResult.Deleted"/> is the number of policies removed.
    /// </summary>
    public ValueTask<Outcome<ApplyResult>> DeleteAsync(PolicyCommand? subject, CallOptions options) =>
        SetAsync(subject is null ? null : PolicyCommand.Of(subject.IsForUser, subject.Name, [0, 0, 0]), options);

    /// <summary>Lists policies. An ordinary user sees its own, and those of the prefixes that it may read.</summary>
    public async ValueTask<Outcome<PolicyList>> ListAsync(CallOptions options)
    {
        var opened = await kv.ViewAsync(Privilege.AnyUser, options);
        if (!opened.TryGet(out var view, out var failure))
        {
            return failure;
        }

        using (view)
        {
            var user = Authorizer.PermissionsIn(view, options.Caller);
            var budget = member.Space?.BudgetOf(view.Root) ?? new SpaceBudget(view.Root, new SpaceLimits());
            var users = budget.Policies.Users.Where(policy => user.IsRoot || policy.User == options.Caller.User);
            return new PolicyList(
                view.Revision,
                [.. budget.Prefixes.Where(row =>
                    user.CanRead(row.Policy.Prefix, KeyRange.PrefixEnd(row.Policy.Prefix)))],
                [.. users.Select(policy => new UserPolicyUsage(policy, limits.UsageOf(policy.User)))]);
        }
    }
}
