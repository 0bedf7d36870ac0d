using Quorate.Cli.Errors;
using Quorate.Client;
using Quorate.Client.Admin;

namespace Quorate.Cli.Ctl.Cluster;

/// <summary>Admin calls that honor <c>--wait</c> and explain what to do when the outcome is unknown.</summary>
internal static class AdminCalls
{
    private const string SafeToRepeat = "it is safe to repeat the command";

    extension(ClientCall call)
    {
        public Task<MemberList> ListMembersAsync(CancellationToken cancellationToken) => call.AskAsync(
            client => client.Admin.GetMembersAsync(endpoint: null, cancellationToken), cancellationToken);

        public Task<NodeStatus> GetStatusAsync(CancellationToken cancellationToken) => call.AskAsync(
            client => client.Admin.GetStatusAsync(endpoint: null, cancellationToken), cancellationToken);

        public Task<LeaderInfo> GetLeaderAsync(CancellationToken cancellationToken) =>
            call.AskAsync(client => client.Admin.GetLeaderAsync(cancellationToken), cancellationToken);

        public Task<MemberChange> ChangeMembersAsync(
            Func<IAdminClient, Task<MemberChange>> change, CancellationToken cancellationToken) => WithAdviceAsync(
            call.AskAsync(client => change(client.Admin), cancellationToken),
            $"check with `quorate member list`; {SafeToRepeat}");

        /// <summary>
        /// Requests a leadership change. Normally the call may be retried beyond <c>--wait</c>, to let an election
        /// finish. Set <c>isAboutThisNode</c> to turn off those extra retries for a request that only the contacted
        /// node can fulfill, such as stepping down.
        /// </summary>
        public Task<LeaderInfo> ChangeLeaderAsync(
            Func<IAdminClient, Task<LeaderInfo>> change, bool isAboutThisNode, CancellationToken cancellationToken) =>
            WithAdviceAsync(
                call.AskAsync(client => change(client.Admin), isAboutThisNode, cancellationToken),
                "check with `quorate leader`");

        public Task<AlarmList> DisarmAlarmsAsync(CancellationToken cancellationToken) => WithAdviceAsync(
            call.AskAsync(client => client.Admin.DisarmAlarmsAsync(cancellationToken), cancellationToken),
            $"check with `quorate alarm list`; {SafeToRepeat}");
    }

    private static async Task<T> WithAdviceAsync<T>(Task<T> change, string advice)
    {
        try
        {
            return await change;
        }
        catch (QuorateException fault) when (fault.OutcomeIsUnknown)
        {
            throw fault.WithMessage($"{fault.Message}; {advice}");
        }
    }
}
