namespace Quorate.Architecture.Tests;

/// <summary>The folders of the store are layers, so there are no cycles between them.</summary>
public sealed class MvccLayersTests
{
    // From the bottom to the top. The project's README lists the folders in the opposite order.
    private static readonly string[][] Layers =
    [
        ["Model"],
        ["Records", "Commands"],
        ["Segments"],
        ["Index"],
        ["Tables"],
        ["Reads"],
        ["Apply", "History"],
        ["Snapshots"],
        ["Checkpoints"],
        [FolderLayers.Root],
        ["Loading"],
    ];

    [Fact]
    public void A_folder_uses_only_lower_layers() => Finding.AssertNone(FolderLayers.Violations(
        "src/Quorate.Mvcc",
        Layers.SelectMany((folders, layer) => folders.Select(folder => (folder, layer))).ToDictionary()));
}
