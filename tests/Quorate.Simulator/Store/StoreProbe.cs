using System.Runtime.CompilerServices;
using Quorate.Mvcc;
using Quorate.Node;

namespace Quorate.Simulator;

/// <summary>Looks into a member to see what its disk store is doing.</summary>
internal readonly struct StoreProbe(Member member)
{
    public CheckpointStore Store => StoreOf(Snapshots);

    public string Folder => SimFileSystem.Normal(Store.Snapshots.Location);

    public ApplyLoop Apply => GroupOf(member).Apply;

    /// <summary>The segment files that hold the values of the member's current key/value state.</summary>
    public Segment[] Segments => member.Machine.Board.Current.Segments!.Files;

    /// <summary>The checkpoint that is being written, if any.</summary>
    public StateCheckpoint? Checkpoint => CheckpointOf(TakerOf(Snapshots));

    public bool IsReceiving => ImportOf(ReceiverOf(Snapshots)) is not null;

    public bool IsInstalling => InstallerOf(Apply) is not null;

    public bool IsApplyBlocked => GroupOf(member).State.IsApplyBlocked;

    public bool IsThrottling => DriverOf(Apply).IsThrottling;

    /// <summary>Whether the snapshot sender has used up its rate limit for this tick.</summary>
    public bool IsSendLimited => AllowanceOf(SenderOf(Snapshots)) <= 0;

    private SnapshotCoordinator Snapshots => SnapshotsOf(GroupOf(member));

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_group")]
    private static extern ref RaftGroup GroupOf(Member owner);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_snapshots")]
    private static extern ref SnapshotCoordinator SnapshotsOf(RaftGroup owner);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_store")]
    private static extern ref CheckpointStore StoreOf(SnapshotCoordinator owner);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_taker")]
    private static extern ref SnapshotTaker TakerOf(SnapshotCoordinator owner);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_sender")]
    private static extern ref SnapshotSender SenderOf(SnapshotCoordinator owner);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_receiver")]
    private static extern ref SnapshotReceiver ReceiverOf(SnapshotCoordinator owner);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_checkpoint")]
    private static extern ref StateCheckpoint? CheckpointOf(SnapshotTaker owner);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_allowance")]
    private static extern ref long AllowanceOf(SnapshotSender owner);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_import")]
    private static extern ref CheckpointImport? ImportOf(SnapshotReceiver owner);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_installer")]
    private static extern ref SnapshotInstaller? InstallerOf(ApplyLoop owner);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_checkpoints")]
    private static extern ref CheckpointDriver DriverOf(ApplyLoop owner);
}
