using Microsoft.Extensions.Logging;
using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Raft;
using static Quorate.Server.Services.AdminReasons;

namespace Quorate.Server.Services;

/// <summary>Backups, defragmentation, and etcd's downgrade workflow.</summary>
internal sealed class MaintenanceCalls(IHostedMember member, Authorizer auth, KvCalls kv, ILogger logger)
{
    /// <summary>The etcd API version. Clients use it to decide which features are available.</summary>
    public static readonly Version ApiVersion = new(ProductVersion.Etcd);

    /// <summary>The only valid downgrade target: the previous minor version.</summary>
    public static readonly Version DowngradeTarget = new(ApiVersion.Major, ApiVersion.Minor - 1, 0);

    /// <summary>Opens this member's state for a backup. This works even if the cluster has lost its quorum.</summary>
    public async ValueTask<Outcome<OpenBackup>> OpenBackupAsync(CallOptions options)
    {
        if (await auth.AuthorizeAsync(options.Caller, Access.Admin, options.CallerGone) is { } denial)
        {
            return denial;
        }

        if (member.Status.NodeState == NodeState.Unconfigured)
        {
            return Failures.Of(RefusalReason.Unconfigured);
        }

        var opened = await kv.ViewAsync(Privilege.Root, options with { Level = ReadLevel.Stale });
        if (!opened.TryGet(out var view, out var error))
        {
            return error;
        }

        return new OpenBackup(view, member, logger);
    }

    /// <summary>
    /// Waits until the space of compacted history is reclaimed. The store does that in the background, so there is
    /// nothing to start.
    /// </summary>
    public async ValueTask<Failure?> DefragmentAsync(CallOptions options)
    {
        var rejected = await auth.AuthorizeAsync(options.Caller, Access.Admin, options.CallerGone);
        if (rejected is null)
        {
            await kv.WaitForSpaceAsync(options.CallerGone);
        }

        return rejected;
    }

    /// <summary>
    /// Validates a downgrade to a version such as <c>3.6</c> or <c>3.6.2</c>. Returns null if it is allowed.
    /// </summary>
    public async ValueTask<Failure?> CheckDowngradeAsync(string version, CallOptions options)
    {
        // Ignore a suffix such as "-rc1". Version.Revision is a fourth number, which etcd's versions do not have.
        if (!Version.TryParse(version.Split('-', '+')[0], out var target) || target.Revision >= 0)
        {
            return Reject(NotAVersion, $"the version must have the form {DowngradeTarget.ToString(2)}");
        }

        if (new Version(target.Major, target.Minor, 0) != DowngradeTarget)
        {
            return Reject(
                WrongDowngradeTarget, $"the only supported downgrade target is {DowngradeTarget.ToString(2)}");
        }

        return await CheckDowngradeStateAsync(mustBeEnabled: false, options);
    }

    /// <summary>Records a downgrade, which every member then shows in its status.</summary>
    public async ValueTask<Failure?> EnableDowngradeAsync(string version, CallOptions options) =>
        await CheckDowngradeAsync(version, options)
        ?? (await kv.WriteAsync(new DowngradeCommand(IsEnabled: true), options)).Rejected;

    /// <summary>Cancels a downgrade.</summary>
    public async ValueTask<Failure?> CancelDowngradeAsync(CallOptions options) =>
        await CheckDowngradeStateAsync(mustBeEnabled: true, options)
        ?? (await kv.WriteAsync(new DowngradeCommand(IsEnabled: false), options)).Rejected;

    // Checks the precondition of a downgrade step: that a downgrade is in progress, or that none is.
    private async ValueTask<Failure?> CheckDowngradeStateAsync(bool mustBeEnabled, CallOptions options)
    {
        // FirstStart means that the node is still bootstrapping.
        if (member.Status.NodeState is NodeState.Unconfigured or NodeState.FirstStart)
        {
            return Reject(NoClusterVersion, "this node is not part of a running cluster yet");
        }

        if (await auth.AuthorizeAsync(options.Caller, Access.Admin, options.CallerGone) is { } denial)
        {
            return denial;
        }

        var opened = await kv.ViewAsync(Privilege.Root, options);
        if (!opened.TryGet(out var view, out var rejected))
        {
            return rejected;
        }

        using (view)
        {
            if (view.IsDowngradeEnabled == mustBeEnabled)
            {
                return null;
            }

            return mustBeEnabled
                ? Reject(NoDowngrade, "no downgrade is in progress")
                : Reject(DowngradeEnabled, "a downgrade is already in progress; cancel it first");
        }
    }
}
