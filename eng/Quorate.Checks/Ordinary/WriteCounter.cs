namespace Quorate.Checks;

/// <summary>Adds up the bytes that a cluster's nodes write to files, across restarts.</summary>
internal sealed class WriteCounter
{
    private readonly Dictionary<int, long> _byProcess = [];

    /// <summary>Returns the total so far. Call it before a node stops, because its counter ends with it.</summary>
    public long Measure(Cluster cluster)
    {
        foreach (var node in cluster.Nodes.Where(static node => node.IsRunning))
        {
            _byProcess[node.Pid] = node.FileWriteBytes;
        }

        return _byProcess.Values.Sum();
    }
}
