using Quorate.Mvcc;
using Quorate.Node;

namespace Quorate.Server.Services;

/// <summary>
/// Keeps simple (non-JWT) auth tokens from expiring while clients use them at this member. The renewals go through the
/// Raft log, so the tokens stay valid at the other members too.
/// </summary>
internal sealed class TokenRenewer : IDisposable
{
    private const int UsesPerEntry = 512, ChecksPerTtl = 10;

    private static readonly TimeSpan ProposalTimeout = TimeSpan.FromSeconds(5);

    private readonly IHostedMember _member;
    private readonly SimpleTokenTracker _tokens;
    private readonly ITimer _timer;
    private int _isRunning;

    /// <summary>Starts the timer.</summary>
    public TokenRenewer(
        IHostedMember member, SimpleTokenTracker tokens, TimeSpan ttl, TimeProvider time, Supervisor supervisor)
    {
        _member = member;
        _tokens = tokens;
        var interval = TimeSpan.FromSeconds(Math.Clamp(ttl.TotalSeconds / ChecksPerTtl, 0.1, 5));
        _timer = time.CreateTimer(
            state => _ = supervisor.TryRunAsync("token renewal", RenewAsync, default), null, interval, interval);
    }

    /// <inheritdoc cref="SimpleTokenTracker.Hold"/>
    public IDisposable? Hold(Caller caller) => _tokens.Hold(caller);

    /// <summary>Proposes the renewals that are due. One that fails is still due the next time.</summary>
    public async Task RenewAsync()
    {
        var wasRunning = Interlocked.Exchange(ref _isRunning, 1) == 1;
        if (wasRunning)
        {
            return;
        }

        try
        {
            // There is no need to check here that all members support the RenewTokens command. If one does not, the
            // proposal is rejected before it reaches the log.
            var due = _tokens.CollectRenewals(() => _member.Auth).OrderBy(static use => use.Hash.High);
            foreach (var uses in due.Chunk(UsesPerEntry))
            {
                var command = CommandCodec.ToBytes(new AuthCommand.RenewTokens(uses));
                var outcome = await _member.ProposeDeferredAsync(command, ProposalTimeout);
                if (!outcome.IsDone)
                {
                    break;
                }
            }
        }
        catch (Exception gone) when (gone is MemberRestartingException or ObjectDisposedException)
        {
            // The member is being replaced or has stopped.
        }
        finally
        {
            Volatile.Write(ref _isRunning, 0);
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _timer.Dispose();
}
