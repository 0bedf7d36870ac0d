using Quorate.Cli.Ctl;
using Quorate.Cli.Errors;
using Quorate.Cli.Terminal;
using Quorate.Client;
using Quorate.Client.Admin;

namespace Quorate.Cli.Shell;

/// <summary>
/// The prompt. <c>n1(leader) t7 r1042 tx&gt; </c> shows the connected member, its role, term and revision, and that a
/// transaction is open. In Permazen compatibility mode the prompt is fixed, and no member is queried.
/// </summary>
internal sealed class ReplPrompt(ReplSession session)
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private readonly ClientCall _call = session.Call;

    private string _name = "quorate";
    private string _member = "";
    private bool _isUnreachable;

    /// <summary>The prompt as of the last update.</summary>
    public string Text => session.Settings.IsKvMode
        ? "KeyValue> "
        : $"{_member}{(session.Transactions.Current is null ? "" : " tx")}> ";

    /// <summary>
    /// Queries the member to update the prompt, which may take as long as any request. The query is skipped if the
    /// member was unreachable last time; <see cref="FollowWhileAsync"/> detects when it is reachable again.
    /// </summary>
    public Task UpdateAsync(CancellationToken cancellationToken) =>
        session.Settings.IsKvMode || _isUnreachable ? Task.CompletedTask : LookAsync(cancellationToken);

    /// <summary>Keeps the prompt current while a line is typed, and invokes the callback on each change.</summary>
    public async Task<string?> FollowWhileAsync(Task<string?> typing, Action? changed)
    {
        using var typed = new CancellationTokenSource();
        var following = FollowAsync(changed, typed.Token);
        await Task.WhenAny(typing);
        await typed.CancelAsync();
        await following.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return await typing;
    }

    private async Task FollowAsync(Action? changed, CancellationToken cancellationToken)
    {
        for (var pause = _isUnreachable ? TimeSpan.Zero : Pause; !session.Settings.IsKvMode; pause = Pause)
        {
            var before = Text;
            await Task.Delay(pause, _call.Context.Time, cancellationToken);
            await LookAsync(cancellationToken);
            if (Text != before)
            {
                changed?.Invoke();
            }
        }
    }

    // A member without a leader alternates between follower and candidate, so its role is not worth showing.
    private static string RoleOf(NodeStatus status) =>
        status.IsUnconfigured || status.IsRemoved ? status.NodeState!
        : string.IsNullOrEmpty(status.Leader?.Name) ? "no-leader"
        : status.Role;

    private async Task LookAsync(CancellationToken cancellationToken)
    {
        try
        {
            // Use the session's own client, so that the prompt shows the node that commands go to. Limit the query to
            // the request timeout, even if --wait lets commands wait longer.
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            limit.CancelAfter(_call.Options.Wait > TimeSpan.Zero ? _call.Options.Timeout : Timeout.InfiniteTimeSpan);
            var status = await _call.Client.Admin.GetStatusAsync(endpoint: null, limit.Token);
            _name = status.Me?.Name ?? _name;
            Show($"({RoleOf(status)}) t{status.Term} r{status.Revision}", isUnreachable: false);
        }
        catch (Exception e) when (e is QuorateException
            || (e is OperationCanceledException && !cancellationToken.IsCancellationRequested))
        {
            Show(
                e is QuorateException denied && denied.IsAccessDenied ? "(no-access)" : "(unreachable)",
                isUnreachable: true);
        }
    }

    private void Show(string state, bool isUnreachable)
    {
        // Keep the prompt short, because the input shares its row.
        var name = TableText.Cut(TablePrinter.Printable(_name), width: 24);
        (_member, _isUnreachable) = (name + TablePrinter.Printable(state), isUnreachable);
    }
}
