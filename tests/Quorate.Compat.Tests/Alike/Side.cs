using Google.Protobuf;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Grpc.Net.Client;
using Quorate.Protocol;

namespace Quorate.Compat.Tests.Alike;

/// <summary>One of the two compared servers. It normalizes responses for comparison.</summary>
internal sealed class Side : IDisposable
{
    private readonly GrpcChannel _channel;
    private readonly CallInvoker _calls;
    private readonly HttpClient _http = new() { Timeout = TimeSpan.FromMinutes(30) };
    private readonly Auth.AuthClient _auth;
    private readonly Protocol.Cluster.ClusterClient _cluster;
    private readonly KV.KVClient _kv;
    private readonly Lease.LeaseClient _lease;
    private readonly Maintenance.MaintenanceClient _maintenance;
    private readonly Protocol.Lock.LockClient _lock;
    private readonly Election.ElectionClient _election;

    public Side(string name, string url, bool speaksJson = false)
    {
        Name = name;
        _http.BaseAddress = new Uri(url);
        _channel = GrpcChannel.ForAddress(url, new GrpcChannelOptions { MaxReceiveMessageSize = null });
        _calls = speaksJson ? _channel.Intercept(new JsonCalls(_http)) : _channel.CreateCallInvoker();
        _auth = new Auth.AuthClient(_calls);
        _cluster = new Protocol.Cluster.ClusterClient(_calls);
        _kv = new KV.KVClient(_calls);
        _lease = new Lease.LeaseClient(_calls);
        _maintenance = new Maintenance.MaintenanceClient(_calls);
        _lock = new Protocol.Lock.LockClient(_calls);
        _election = new Election.ElectionClient(_calls);
    }

    public string Name { get; }

    /// <summary>The headers sent with each request.</summary>
    public Metadata? Headers { get; init; }

    /// <summary>The highest revision seen in a response.</summary>
    public long Revision { get; private set; } = 1;

    /// <summary>Opens a watch stream, which can carry several watchers.</summary>
    public WatchLog OpenWatches() => new(new Watch.WatchClient(_calls));

    /// <summary>Returns the response without server-specific fields, or the error code and message.</summary>
    public Task<string> AskAsync(IMessage request, CancellationToken cancellationToken = default) =>
        AskAsync(request, Headers, cancellationToken);

    /// <summary>Sends a request with the given headers.</summary>
    public async Task<string> AskAsync(
        IMessage request, Metadata? headers, CancellationToken cancellationToken = default)
    {
        try
        {
            var response = await SendAsync(request, new CallOptions(headers, cancellationToken: cancellationToken));
            Revision = Math.Max(Revision, AnswerText.RevisionOf(response));
            if (request is RangeRequest asked && response is RangeResponse range)
            {
                AnswerText.SettleTies(range, asked.SortTarget);
            }

            return AnswerText.Of(response);
        }
        catch (RpcException refused)
        {
            return $"{refused.StatusCode}: {refused.Status.Detail}";
        }
    }

    /// <summary>The current keys of a range.</summary>
    public async Task<IReadOnlyList<KeyValue>> ReadAsync(RangeRequest request)
    {
        var response = await _kv.RangeAsync(request);
        Revision = Math.Max(Revision, response.Header.Revision);
        return response.Kvs;
    }

    /// <summary>Lists all leases.</summary>
    public async Task<IReadOnlyList<long>> ReadLeasesAsync() =>
        [.. (await _lease.LeaseLeasesAsync(new LeaseLeasesRequest())).Leases.Select(static lease => lease.ID)];

    /// <summary>Lists the members.</summary>
    public async Task<MemberListResponse> ReadMembersAsync() => await _cluster.MemberListAsync(new MemberListRequest());

    /// <summary>Deletes all keys, leases and history.</summary>
    public async Task ClearAsync()
    {
        var all = ByteString.CopyFrom(0);
        foreach (var lease in await ReadLeasesAsync())
        {
            await AskAsync(new LeaseRevokeRequest { ID = lease });
        }

        // The put creates a new revision, because compacting the same revision twice is an error.
        await AskAsync(new PutRequest { Key = ByteString.CopyFromUtf8("begin") });
        await AskAsync(new DeleteRangeRequest { Key = all, RangeEnd = all });
        await AskAsync(new CompactionRequest { Revision = Revision, Physical = true });
    }

    /// <summary>Whether etcd's metrics show that every watcher has caught up.</summary>
    public async Task<bool> HasNoSlowWatcherAsync() => (await _http.GetStringAsync("/metrics"))
        .Contains("\netcd_debugging_mvcc_slow_watcher_total 0\n", StringComparison.Ordinal);

    /// <summary>Reads a range as a stream, and combines the pieces into one response.</summary>
    public async Task<string> StreamAsync(RangeRequest request)
    {
        var whole = new RangeResponse();
        try
        {
            using var call = _kv.RangeStream(request);
            while (await call.ResponseStream.MoveNext(CancellationToken.None))
            {
                whole.MergeFrom(call.ResponseStream.Current.RangeResponse);
            }
        }
        catch (RpcException refused)
        {
            return $"{refused.StatusCode}: {refused.Status.Detail}";
        }

        return AnswerText.Of(whole);
    }

    public void Dispose()
    {
        _channel.Dispose();
        _http.Dispose();
    }

    private static async Task<IMessage> ExchangeAsync<TRequest, TResponse>(
        AsyncDuplexStreamingCall<TRequest, TResponse> call, TRequest request, CallOptions options)
        where TResponse : IMessage
    {
        using (call)
        {
            // If the server has rejected the stream already, the write fails, and the responses carry the status.
            await call.RequestStream.WriteAsync(request).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Assert.True(await call.ResponseStream.MoveNext(options.CancellationToken), "the stream has ended");
            return call.ResponseStream.Current;
        }
    }

    private async Task<IMessage> SendAsync(IMessage request, CallOptions options) => request switch
    {
        PutRequest put => await _kv.PutAsync(put, options),
        RangeRequest range => await _kv.RangeAsync(range, options),
        DeleteRangeRequest delete => await _kv.DeleteRangeAsync(delete, options),
        TxnRequest txn => await _kv.TxnAsync(txn, options),
        CompactionRequest compact => await _kv.CompactAsync(compact, options),
        HashKVRequest hash => await _maintenance.HashKVAsync(hash, options),
        LeaseGrantRequest grant => await _lease.LeaseGrantAsync(grant, options),
        LeaseRevokeRequest revoke => await _lease.LeaseRevokeAsync(revoke, options),
        LeaseTimeToLiveRequest look => await _lease.LeaseTimeToLiveAsync(look, options),
        LeaseLeasesRequest list => await _lease.LeaseLeasesAsync(list, options),
        LeaseKeepAliveRequest renew => await ExchangeAsync(_lease.LeaseKeepAlive(options), renew, options),
        LockRequest enter => await _lock.LockAsync(enter, options),
        UnlockRequest leave => await _lock.UnlockAsync(leave, options),
        CampaignRequest campaign => await _election.CampaignAsync(campaign, options),
        ProclaimRequest proclaim => await _election.ProclaimAsync(proclaim, options),
        ResignRequest resign => await _election.ResignAsync(resign, options),
        LeaderRequest leader => await _election.LeaderAsync(leader, options),
        MemberAddRequest add => await _cluster.MemberAddAsync(add, options),
        MemberRemoveRequest remove => await _cluster.MemberRemoveAsync(remove, options),
        MemberUpdateRequest update => await _cluster.MemberUpdateAsync(update, options),
        MemberPromoteRequest promote => await _cluster.MemberPromoteAsync(promote, options),
        MemberListRequest list => await _cluster.MemberListAsync(list, options),
        AlarmRequest alarm => await _maintenance.AlarmAsync(alarm, options),
        StatusRequest status => await _maintenance.StatusAsync(status, options),
        HashRequest hash => await _maintenance.HashAsync(hash, options),
        DefragmentRequest defragment => await _maintenance.DefragmentAsync(defragment, options),
        MoveLeaderRequest move => await _maintenance.MoveLeaderAsync(move, options),
        AuthenticateRequest login => await _auth.AuthenticateAsync(login, options),
        AuthEnableRequest enable => await _auth.AuthEnableAsync(enable, options),
        AuthDisableRequest disable => await _auth.AuthDisableAsync(disable, options),
        AuthUserAddRequest add => await _auth.UserAddAsync(add, options),
        AuthUserGetRequest get => await _auth.UserGetAsync(get, options),
        AuthUserListRequest list => await _auth.UserListAsync(list, options),
        AuthUserDeleteRequest delete => await _auth.UserDeleteAsync(delete, options),
        AuthUserChangePasswordRequest change => await _auth.UserChangePasswordAsync(change, options),
        AuthUserGrantRoleRequest grant => await _auth.UserGrantRoleAsync(grant, options),
        AuthUserRevokeRoleRequest revoke => await _auth.UserRevokeRoleAsync(revoke, options),
        AuthRoleAddRequest add => await _auth.RoleAddAsync(add, options),
        AuthRoleGetRequest get => await _auth.RoleGetAsync(get, options),
        AuthRoleListRequest list => await _auth.RoleListAsync(list, options),
        AuthRoleDeleteRequest delete => await _auth.RoleDeleteAsync(delete, options),
        AuthRoleGrantPermissionRequest grant => await _auth.RoleGrantPermissionAsync(grant, options),
        AuthRoleRevokePermissionRequest revoke => await _auth.RoleRevokePermissionAsync(revoke, options),
        WatchRequest watch => await ExchangeAsync(new Watch.WatchClient(_calls).Watch(options), watch, options),
        _ => throw new ArgumentException($"nobody takes a {request.Descriptor.Name}", nameof(request)),
    };
}
