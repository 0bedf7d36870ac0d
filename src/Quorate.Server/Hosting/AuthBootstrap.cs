using Microsoft.Extensions.Logging;
using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Server.Services;

namespace Quorate.Server;

/// <summary>
/// Enables authentication for a member that was given a root password. The member serves no data until then.
/// </summary>
/// <remarks>
/// Several members may do this at once. Every step can be repeated, and is anonymous, so the state machine rejects it
/// once authentication is enabled: a late or lagging member cannot reset a password.
/// </remarks>
internal sealed class AuthBootstrap(IHostedMember member, string password, int cost, ILogger logger)
{
    private const string Root = AuthTable.Root;
    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan IdlePause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan StepTimeout = TimeSpan.FromSeconds(5);
    private readonly PasswordChecker _passwords = new(cost, TimeSpan.FromMinutes(1), TimeProvider.System);
    private byte[]? _hash;

    /// <summary>Runs until the node stops, because a join or a repair replaces the member with a new one.</summary>
    public async Task RunAsync(CancellationToken stopping)
    {
        try
        {
            while (true)
            {
                if (member.CatchUp == CatchUp.EnablingAuth && await TryEnableAsync(stopping))
                {
                    logger.AuthBootstrapped();
                }

                await Task.Delay(member.CatchUp == CatchUp.Done ? IdlePause : RetryPause, stopping);
            }
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            // The node is stopping.
        }
    }

    private async Task<bool> TryEnableAsync(CancellationToken stopping)
    {
        if (member.Raft.Leader == Raft.NodeId.None || member.FeatureLevel < AuthTable.FeatureLevel
            || Failures.Of(await member.ReadIndexAsync(StepTimeout).AsTask().WaitAsync(stopping)) is not null
            || member.CatchUp != CatchUp.EnablingAuth)
        {
            return false;
        }

        if (_hash is null && !(await _passwords.HashAsync(null, Root, password, stopping)).TryGet(out _hash, out _))
        {
            return false;
        }

        AuthCommand[] steps =
        [
            new AuthCommand.AddUser(Root, _hash), new AuthCommand.ChangePassword(Root, _hash),
            new AuthCommand.AddRole(Root), new AuthCommand.GrantRole(Root, Root), new AuthCommand.Enable(),
        ];
        foreach (var step in steps)
        {
            var outcome = await Proposer.ProposeAuthSetupAsync(member, step, StepTimeout).WaitAsync(stopping);
            if (!outcome.IsDone
                || outcome.Result.Error is not (ApplyError.None or ApplyError.UserExists or ApplyError.RoleExists))
            {
                return false;
            }
        }

        return true;
    }
}
