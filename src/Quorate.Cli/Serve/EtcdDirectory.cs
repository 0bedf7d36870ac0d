using Quorate.Node;

namespace Quorate.Cli.Serve;

/// <summary>Recognizes an etcd data directory, and explains how to migrate it.</summary>
internal static class EtcdDirectory
{
    public static bool IsAt(string path) =>
        Directory.Exists(Path.Join(path, "member", "wal")) || File.Exists(Path.Join(path, "member", "snap", "db"));

    /// <summary>A one-line message with the commands that migrate the data.</summary>
    public static string Explain(string path, string clientUrl) =>
        $"{path} is an etcd data directory, which Quorate cannot read. Leave it in place, and migrate to another "
        + "--data-dir with `quorate snapshot save` and `quorate snapshot restore`. To copy only the keys, without "
        + "leases, users or revisions, start this node with another --data-dir and run this against etcd: "
        + $"`etcdctl make-mirror {NodeUrl.ToAddress(clientUrl)}`";
}
