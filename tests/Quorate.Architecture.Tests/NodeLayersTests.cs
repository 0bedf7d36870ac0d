namespace Quorate.Architecture.Tests;

/// <summary>The folders of the node are layers, so there are no cycles between them.</summary>
public sealed class NodeLayersTests
{
    // From the bottom to the top. ARCHITECTURE.md lists the folders in the opposite order.
    private static readonly string[][] Layers =
    [
        ["Common", "Threading"],
        ["Cluster", "Metrics", "Store", "Watch"],
        ["Options", "Outcomes"],
        ["Text"],
        ["Peer"],
        ["Logging", "Status"],
        ["Group"],
        ["Space"],
        ["Wal", "Requests", "Snapshots", "Leases", "Transactions", "Checks"],
        ["Members", "Maintenance", "Startup"],
        ["Loop", "Recovery"],
        [FolderLayers.Root],
        ["Hosting"],
    ];

    [Fact]
    public void A_folder_uses_only_lower_layers() => Finding.AssertNone(FolderLayers.Violations(
        "src/Quorate.Node",
        Layers.SelectMany((folders, layer) => folders.Select(folder => (folder, layer))).ToDictionary()));
}
