namespace Quorate.Node;

/// <summary>Whether a connecting process is accepted as its member.</summary>
internal enum Succession
{
    /// <summary>It is accepted, and the connections to any other process of that member must be closed.</summary>
    Accepted,

    /// <summary>Another process is connected, and it is not known yet whether that one is still running.</summary>
    Undecided,

    /// <summary>It advertises the member's address, but a process that has fallen silent may still hold that.</summary>
    NotAtAddress,

    /// <summary>It has run at the same time as the process that was accepted.</summary>
    Twin,
}

/// <summary>
/// Chooses between processes that claim to be the same peer; see docs/raft/went-back.md. Guarded by the
/// <c>PeerHub</c> lock.
/// </summary>
internal sealed class ProcessArbiter
{
    private const int RivalsMax = 8;

    private readonly List<Rival> _rivals = [];

    /// <summary>Decides about a process. If that is undecided, the caller must challenge the connected one.</summary>
    /// <param name="hello">The connecting process's Hello.</param>
    /// <param name="dialedUrl">The URL at which we reached that process; empty if it dialed us.</param>
    /// <param name="connected">A session on which another process of that member has recently sent data.</param>
    /// <param name="hasSilent">Whether another process has fallen silent without closing its connections.</param>
    /// <param name="member">The member's entry in the configuration.</param>
    public Succession Check(
        PeerHello hello, string dialedUrl, PeerSession? connected, bool hasSilent, MemberInfo? member)
    {
        // A rival is a process that called while another was connected. It overlaps if the connected one has since
        // answered a challenge, so both were running. Only the preferred one of the two may stay.
        var rival = _rivals.Find(known => known.BootNonce == hello.BootNonce);
        if (rival is { Overlaps: true, IsPreferred: false })
        {
            return Succession.Twin;
        }

        // A restarted or moved member is found at the address that it advertises. A copy of a paused one is not.
        var claimsAddress = hello.PeerUrls.Any(IsRecorded);
        if (connected is null && hasSilent && claimsAddress && !IsRecorded(dialedUrl))
        {
            return Succession.NotAtAddress;
        }

        if (connected is null || rival is { Overlaps: true })
        {
            _rivals.RemoveAll(known => known == rival);
            return Succession.Accepted;
        }

        if (rival is null)
        {
            // The connected process may have acknowledged writes, so it yields only if it is at the wrong address.
            var isPreferred = claimsAddress && !connected.Hello!.PeerUrls.Any(IsRecorded);
            _rivals.Add(new Rival(hello.BootNonce, isPreferred));
            _rivals.RemoveRange(0, Math.Max(0, _rivals.Count - RivalsMax));
        }

        return Succession.Undecided;

        bool IsRecorded(string url) => member is not null && member.PeerUrls.Contains(url);
    }

    /// <summary>
    /// Called when the connected process has echoed a challenge. Unlike other data, which a slow link may deliver long
    /// after its sender has exited, that proves that both processes ran at once.
    /// </summary>
    public void OnChallengeEchoed(long value) =>
        _rivals.Find(rival => RoundTripProbe.Challenge(rival.BootNonce).Timestamp == value)?.Overlaps = true;

    private sealed record Rival(ulong BootNonce, bool IsPreferred)
    {
        public bool Overlaps { get; set; }
    }
}
