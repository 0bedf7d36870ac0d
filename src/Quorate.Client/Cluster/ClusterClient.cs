using Quorate.Client.Calls;
using Quorate.Protocol;

namespace Quorate.Client;

/// <summary>Implements the membership operations with the Cluster service.</summary>
internal sealed class ClusterClient(Caller caller) : IClusterClient
{
    /// <inheritdoc/>
    public async Task<MembersAnswer> GetMembersAsync(
        bool isStaleAllowed = false, CancellationToken cancellationToken = default)
    {
        var (response, from) = await caller.AskAsync(
            static (endpoint, request, limits) => endpoint.Cluster.MemberListAsync(request, limits).ResponseAsync,
            new MemberListRequest { Linearizable = !isStaleAllowed },
            isIdempotent: true, cancellationToken).ConfigureAwait(false);
        return MembersOf(from, response.Header, response.Members);
    }

    /// <inheritdoc/>
    public async Task<AddedMemberAnswer> AddMemberAsync(
        IEnumerable<string> peerUrls, bool isLearner = false, CancellationToken cancellationToken = default)
    {
        var (response, from) = await caller.AskAsync(
            static (endpoint, request, limits) => endpoint.Cluster.MemberAddAsync(request, limits).ResponseAsync,
            new MemberAddRequest { PeerURLs = { peerUrls }, IsLearner = isLearner },
            isIdempotent: false, cancellationToken).ConfigureAwait(false);
        var (header, members) = MembersOf(from, response.Header, response.Members);
        return new AddedMemberAnswer(header, Of(response.Member), members);
    }

    /// <inheritdoc/>
    public async Task<MembersAnswer> RemoveMemberAsync(ulong id, CancellationToken cancellationToken = default)
    {
        var (response, from) = await caller.AskAsync(
            static (endpoint, request, limits) => endpoint.Cluster.MemberRemoveAsync(request, limits).ResponseAsync,
            new MemberRemoveRequest { ID = id },
            isIdempotent: false, cancellationToken).ConfigureAwait(false);
        return MembersOf(from, response.Header, response.Members);
    }

    /// <inheritdoc/>
    public async Task<MembersAnswer> UpdateMemberAsync(
        ulong id, IEnumerable<string> peerUrls, CancellationToken cancellationToken = default)
    {
        var (response, from) = await caller.AskAsync(
            static (endpoint, request, limits) => endpoint.Cluster.MemberUpdateAsync(request, limits).ResponseAsync,
            new MemberUpdateRequest { ID = id, PeerURLs = { peerUrls } },
            isIdempotent: false, cancellationToken).ConfigureAwait(false);
        return MembersOf(from, response.Header, response.Members);
    }

    /// <inheritdoc/>
    public async Task<MembersAnswer> PromoteMemberAsync(ulong id, CancellationToken cancellationToken = default)
    {
        var (response, from) = await caller.AskAsync(
            static (endpoint, request, limits) => endpoint.Cluster.MemberPromoteAsync(request, limits).ResponseAsync,
            new MemberPromoteRequest { ID = id },
            isIdempotent: false, cancellationToken).ConfigureAwait(false);
        return MembersOf(from, response.Header, response.Members);
    }

    private MembersAnswer MembersOf(Endpoint from, ResponseHeader header, IEnumerable<Member> members) =>
        new(caller.HeaderOf(from, header), [.. members.Select(Of)]);

    private static ClusterMember Of(Member member) =>
        new(member.ID, member.Name, [.. member.PeerURLs], [.. member.ClientURLs], member.IsLearner);
}
