using Aspire.Hosting;

namespace Quorate.Aspire.Hosting;

/// <summary>The data directories of a cluster's nodes, for one run of the app host.</summary>
internal sealed class ClusterData : IDisposable
{
    private readonly string _root;
    private readonly string _suffix;
    private readonly bool _isTemporary;

    public ClusterData(QuorateResource cluster)
    {
        _isTemporary = cluster.DataDirectory is null;
        _root = cluster.DataDirectory ?? Directory.CreateTempSubdirectory("quorate-aspire-").FullName;
        _suffix = $"-of-{cluster.Nodes.Count}";
        if (!Directory.Exists(_root))
        {
            Directory.CreateDirectory(_root);
            File.WriteAllText(Path.Combine(_root, ".gitignore"), "*\n");
        }

        // The data directories record the cluster's members, so reject data that was created for a different number of
        // nodes.
        if (Directory.EnumerateDirectories(_root, "n?-of-?")
            .FirstOrDefault(path => !path.EndsWith(_suffix, StringComparison.Ordinal)) is { } other)
        {
            throw new DistributedApplicationException(
                $"{_root} contains a {other[^1]}-node Quorate cluster, but '{cluster.Name}' is a "
                + $"{cluster.Nodes.Count}-node cluster. Pass 'nodes: {other[^1]}' to AddQuorate to use that data, or "
                + "call WithDataDirectory with another path to start empty.");
        }
    }

    public string DirectoryOf(int index) => Path.Combine(_root, $"n{index + 1}{_suffix}");

    public void Dispose()
    {
        try
        {
            if (_isTemporary)
            {
                Directory.Delete(_root, recursive: true);
            }
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // A node is still exiting. Leftover temporary files must not fail the app host's shutdown.
        }
    }
}
