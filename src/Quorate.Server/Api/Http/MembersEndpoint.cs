using Microsoft.AspNetCore.Http;
using Quorate.Node;
using Quorate.Server.Services;

namespace Quorate.Server.Api.Http;

/// <summary><c>/members</c> and <c>/members/{member}</c>: lists and changes the membership, at any member.</summary>
internal sealed class MembersEndpoint(ClusterCalls cluster, Responder responder, TimeSpan tick)
{
    private const string NoUrls =
        "the peer address is missing: set \"address\":\"host:port\" or \"peerUrls\":[\"http://host:port\"]";

    /// <summary>Returns one member.</summary>
    public Task GetAsync(ClusterRequest request) =>
        WithMemberAsync(request, member => SendAsync(request.Http, member));

    /// <summary>Promotes a learner that has caught up.</summary>
    public Task PromoteAsync(ClusterRequest request) => WithMemberAsync(
        request, member => ChangeAsync(request, new MemberChange.Promote(member.Id), request.Force));

    /// <summary>Replaces a member with another node.</summary>
    public Task ReplaceAsync(ClusterRequest request) =>
        WithMemberAsync(request, member => ReplaceAsync(request, member));

    /// <summary>Changes a member's peer URLs.</summary>
    public Task UpdateAsync(ClusterRequest request) =>
        WithMemberAsync(request, member => UpdateAsync(request, member));

    /// <summary>Removes a member permanently.</summary>
    public Task RemoveAsync(ClusterRequest request) =>
        WithMemberAsync(request, member => RemoveAsync(request, member));

    /// <summary>Lists all members.</summary>
    public Task ListAsync(ClusterRequest request)
    {
        var status = cluster.Status;
        var members = status.Members.Select(member => MemberJson.Of(status, member, tick));
        var body = new MembersBody(members, status.Raft.IsChanging, status.Raft.ConfigIndex.Value);
        return responder.SendJsonAsync(request.Http, body, AdminJson.Default.MembersBody, status.Raft);
    }

    /// <summary>
    /// Adds a running node to the cluster or, with <c>announce</c>, registers a member that will start later.
    /// </summary>
    public async Task AddAsync(ClusterRequest request)
    {
        var fields = await JsonFields.ReadAsync(request.Http);
        var name = fields.Text("name") ?? "";
        var urls = ReadUrls(request, fields, name);
        var (learner, announce) = (fields.Flag("learner"), fields.Flag("announce"));
        var force = request.Force | fields.Flag("force");
        if (FaultOf(fields, urls) is { } fault)
        {
            await responder.SendErrorAsync(request.Http, ApiError.Invalid(fault));
            return;
        }

        MemberChange change = announce
            ? new MemberChange.Announce(urls, learner)
            : new MemberChange.Add(name, urls, learner);
        await RespondAsync(request.Http, await cluster.AddAsync(change, force, request.Options));
    }

    private Task WithMemberAsync(ClusterRequest request, Func<MemberInfo, Task> act) =>
        cluster.Find(Uri.UnescapeDataString(request.Rest)).TryGet(out var member, out var rejected)
            ? act(member)
            : responder.SendErrorAsync(request.Http, rejected);

    private async Task ReplaceAsync(ClusterRequest request, MemberInfo old)
    {
        var fields = await JsonFields.ReadAsync(request.Http);
        var name = fields.Text("name") ?? "";
        var urls = ReadUrls(request, fields);
        var force = request.Force | fields.Flag("force");
        await (FaultOf(fields, urls) is { } fault
            ? responder.SendErrorAsync(request.Http, ApiError.Invalid(fault))
            : ChangeAsync(request, new MemberChange.Replace(old.Id, name, urls), force));
    }

    private async Task UpdateAsync(ClusterRequest request, MemberInfo member)
    {
        var fields = await JsonFields.ReadAsync(request.Http);
        var urls = ReadUrls(request, fields);
        var force = request.Force | fields.Flag("force");
        await (FaultOf(fields, urls) is { } fault
            ? responder.SendErrorAsync(request.Http, ApiError.Invalid(fault))
            : ChangeAsync(request, new MemberChange.Update(member.Id, urls), force));
    }

    private async Task RemoveAsync(ClusterRequest request, MemberInfo member)
    {
        var outcome = await cluster.RemoveAsync(member, request.Force, request.Options);
        await (outcome.TryGet(out var removed, out var rejected)
            ? SendAsync(request.Http, removed)
            : responder.SendErrorAsync(request.Http, rejected));
    }

    private async Task ChangeAsync(ClusterRequest request, MemberChange change, bool force) =>
        await RespondAsync(request.Http, await cluster.ChangeAsync(change, force, request.Options));

    private Task RespondAsync(HttpContext http, Outcome<MemberInfo?> outcome)
    {
        if (!outcome.TryGet(out var member, out var rejected))
        {
            return responder.SendErrorAsync(http, rejected!);
        }

        return member is null ? responder.SendNothingAsync(http.Response) : SendAsync(http, member);
    }

    private Task SendAsync(HttpContext http, MemberInfo member)
    {
        var status = cluster.Status;
        var body = new MemberBody(MemberJson.Of(status, member, tick));
        return responder.SendJsonAsync(http, body, AdminJson.Default.MemberBody, status.Raft);
    }

    private static string? FaultOf(JsonFields fields, IReadOnlyList<string> urls) =>
        fields.Fault ?? (urls.Count == 0 ? NoUrls : null);

    // Reads the peer URLs, and adds them to the request's audit target.
    private static IReadOnlyList<string> ReadUrls(ClusterRequest request, JsonFields fields, string name = "")
    {
        var listed = (fields.Texts("peerUrls") ?? []).Select(PeerAddress.ToUrl);
        string[] urls = fields.Text("address") is { } address ? [PeerAddress.ToUrl(address), .. listed] : [.. listed];
        var member = request.Rest is "" ? name : Uri.UnescapeDataString(request.Rest);
        HttpAudit.SetTarget(request.Http, AuditTargets.OfMember(member, urls));
        return urls;
    }
}
