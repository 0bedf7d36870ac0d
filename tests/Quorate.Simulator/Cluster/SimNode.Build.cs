using Quorate.Mvcc;
using Quorate.Node;

namespace Quorate.Simulator;

/// <content>Which build of the program a machine runs.</content>
internal sealed partial class SimNode
{
    private string WordsOfOldBuild => $"this node supports only level {_cluster.Checker.Features.OldLevel}";

    /// <summary>Whether the machine has the build that supports the next feature level.</summary>
    public bool IsNextBuild { get; private set; }

    // Whether another build has been installed but not started yet.
    private bool IsReplaced { get; set; }

    // Memory settings differ between nodes, because replicated state must not depend on them.
    private StateMachineOptions StateOptions => new()
    {
        ChunkBytes = 1024 << (Number % 3),
        RetiredNodesMax = 16,
        SegmentBytes = _cluster.Plan.StoreSegmentBytes << (Number % 2),
        LinksAllValues = _cluster.Plan.LinksAllValues,
        PoisonFreedMemory = _cluster.Plan.IsPoisoned,
        FeatureLevel = _cluster.Checker.Features.OldLevel + (IsNextBuild ? 1u : 0),
        LaterTables = IsNextBuild && _cluster.Checker.Features.IsNextMadeUp ? [NextLevelTable.Empty] : [],
    };

    /// <summary>Restarts the process with another build, possibly without notifying its peers.</summary>
    public void Install(bool isNextBuild)
    {
        _cluster.Trace(this, isNextBuild ? "gets the next build" : "gets the old build");
        Kill(withPower: !_cluster.Plan.Has(FaultKind.PowerFailure) || _random.Chance(0.5));
        IsNextBuild = isNextBuild;
        IsReplaced = true;
        if (isNextBuild)
        {
            _cluster.Checker.Features.Upgraded(Number);
        }
    }

    // Whether the exception is the expected failure of an old build that reads data from a newer one. To qualify, its
    // message must state the feature level that the old build supports.
    private bool IsTooOld(Exception fault) => !IsNextBuild
        && fault is UnknownCommandException or StateFormatException
        && fault.Message.Contains(WordsOfOldBuild, StringComparison.Ordinal);

    private void StopTooOld(SimProcess life, Exception fault)
    {
        _cluster.Trace(this, fault.Message);
        _cluster.Checker.Features.TooOld(Number, fault.Message);
        _cluster.Table.Count(Member is null ? FaultKind.OldBuildNotStarted : FaultKind.OldBuildStopped);
        Ended(life, withPower: true);
    }

    private void NoteRefusal(ReadOnlySpan<byte> body)
    {
        if (PeerFrame.KindOf(body) == PeerFrameKind.Refuse && HandshakeRejection.TryRead(body, out var refusal)
            && refusal.Because == RefusedBecause.OlderFeatures)
        {
            _cluster.Checker.Features.TooOld(Number, refusal.Words);
            _cluster.Table.Count(FaultKind.OldBuildRefused);
        }
    }
}
