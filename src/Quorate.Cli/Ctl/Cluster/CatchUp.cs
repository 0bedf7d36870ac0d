using Quorate.Cli.Errors;
using Quorate.Cli.Terminal;
using Quorate.Cli.Text;
using Quorate.Client;
using Quorate.Client.Admin;

namespace Quorate.Cli.Ctl.Cluster;

/// <summary>
/// Shows progress while the cluster promotes a new member to voter. Transient errors, such as an unreachable node or an
/// election, are displayed and do not end the wait.
/// </summary>
internal sealed class CatchUp(ClientCall call)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);
    private readonly long _started = call.Context.Time.GetTimestamp();
    private long _lagBytesMax;

    private TimeSpan Now => call.Context.Time.GetElapsedTime(_started);

    /// <summary>
    /// Returns the members once <paramref name="id"/> is a voter and <paramref name="leaving"/> has been removed.
    /// </summary>
    /// <exception cref="CommandException">The new member was removed.</exception>
    /// <exception cref="QuorateException">The wait timed out; the change continues in the cluster.</exception>
    public async Task<MemberList> AwaitAsync(
        string id, string? leaving, TimeSpan limit, CancellationToken cancellationToken)
    {
        using var progress = new ProgressDisplay(call.Context);
        while (true)
        {
            if (await LookAsync(id, leaving, progress, cancellationToken) is { } done)
            {
                return done;
            }

            if (Now >= limit)
            {
                throw new QuorateException(
                    QuorateErrorReason.OutcomeUnknown,
                    $"member {id} was added but has not caught up within {SpanText.Rounded(limit)}; it will be "
                    + "promoted automatically when it has. Run `quorate member list` to see its progress");
            }

            await Task.Delay(Pause, call.Context.Time, cancellationToken);
        }
    }

    private async Task<MemberList?> LookAsync(
        string id, string? leaving, ProgressDisplay progress, CancellationToken cancellationToken)
    {
        MemberList list;
        try
        {
            list = await call.ListMembersAsync(cancellationToken);
        }
        catch (QuorateException e) when (!e.IsRejection)
        {
            progress.ShowText($"{id}: waiting: {e.Message}");
            return null;
        }

        var member = list.Find(id)
            ?? throw new CommandException(
                $"member {id} was removed while it was catching up; run `quorate member list` to see the members");
        if (member.IsVoter && !list.IsChanging && (leaving is null || list.Find(leaving) is null))
        {
            return list;
        }

        Show(await WithProgressAsync(list, member, cancellationToken), progress);
        return null;
    }

    // Only the leader knows the replication progress, so query it at its listed client URLs.
    private async Task<MemberDetails> WithProgressAsync(
        MemberList list, MemberDetails member, CancellationToken cancellationToken)
    {
        var urls = list.Members.FirstOrDefault(other => other.IsLeader)?.ClientUrls ?? [];
        if (member.LagBytes is not null
            || !call.Options.TryParseEndpoints(string.Join(',', urls), out var endpoints, out _))
        {
            return member;
        }

        try
        {
            return (await call.Client.Admin.GetMembersAsync(endpoints[0], cancellationToken)).Find(member.Id)
                ?? member;
        }
        catch (QuorateException)
        {
            // The leader may be reachable only by members, in which case the progress stays unknown.
            return member;
        }
    }

    // The bar's total is the largest lag seen, because the log grows while the member catches up.
    private void Show(MemberDetails member, ProgressDisplay progress)
    {
        var title = $"{member.DisplayName} ({member.State})";
        _lagBytesMax = Math.Max(_lagBytesMax, member.LagBytes ?? 0);
        if (member.LagBytes is { } lag && _lagBytesMax > 0)
        {
            progress.Report(title, _lagBytesMax - lag, _lagBytesMax);
        }
        else
        {
            progress.ShowText($"{title}: catching up");
        }
    }
}
