using System.Text.Json;
using Quorate.Raft;
using Quorate.Server.Api.Http;
using Quorate.Server.Services;

namespace Quorate.Server.Api.Dashboard;

/// <summary>
/// Sends the <c>cluster</c> event once a second. It contains the data of <c>/members</c>, <c>/alarms</c> and each
/// member's <c>/status</c>, which any user may read, the health verdict, and whether this user may change the cluster.
/// </summary>
internal sealed class ClusterEvents(
    ServiceLayer services, WebAccess access, TimeSpan tick, StatusEndpoint own, OtherMembers others, TimeProvider time)
    : IEventSource
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <inheritdoc/>
    public IEnumerable<string> ParameterNames => [];

    /// <inheritdoc/>
    public async Task RunAsync(EventStream stream, Parameters parameters, CancellationToken cancellationToken)
    {
        using var timer = new PeriodicTimer(Interval, time);

        // Each event tells the dashboard whether its admin requests would be allowed, which requires a trusted Host
        // header. Check the header here, because the usual check skips a GET that has no Origin header.
        var isTrusted = BrowserRequests.HasTrustedHost(stream.Http.Request, access);
        var credentials = stream.Caller.Credentials;
        do
        {
            var reports = await others.GetReportsAsync(stream.Caller, cancellationToken);
            var denial = await services.Authorizer.PredictAdminAsync(
                stream.Caller, credentials.FromWebPage(isTrusted), cancellationToken);
            if (services.Authorizer.Check(stream.Caller, Privilege.AnyUser) is null)
            {
                await stream.SendAsync("cluster", json => Write(json, stream.Caller, denial, reports));
            }
        }
        while (await timer.WaitForNextTickAsync(cancellationToken));
    }

    private void Write(
        Utf8JsonWriter json, Caller caller, Failure? adminDenial, Dictionary<NodeId, MemberReport?> reports)
    {
        var status = services.Cluster.Status;
        var self = own.Describe(status);
        MemberJson[] members = [.. status.Members.Select(member => MemberJson.Of(status, member, tick))];
        var responses = reports.ToDictionary(report => $"{report.Key.Value:x16}", report => new ReportJson(
            !status.Away.Any(away => away.Id == report.Key), report.Value?.Error, report.Value?.Status));
        var body = new ClusterBody(
            services.Authorizer.Table.IsEnabled ? caller.User : null, adminDenial?.Message, self, members, responses,
            AlarmsEndpoint.Describe(status, status.Alarms),
            DashboardHealth.Of(self, members, responses, time.GetUtcNow()));
        JsonSerializer.Serialize(json, body, AdminJson.Default.ClusterBody);
    }
}
