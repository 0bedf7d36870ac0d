namespace Quorate.Compat.Tests.Servers;

/// <summary>etcd's own programs, for tests that need <see cref="Needs.Etcd"/>.</summary>
internal static class EtcdPrograms
{
    private static readonly Lazy<Version> EtcdVersion = new(static () =>
        new Version(Task.Run(() => Checkout.RunAsync(Etcd, "--version")).Result.Split('\n')[0].Split(' ')[^1]));

    public static string Etcd => Find("etcd");

    public static string Etcdctl => Find("etcdctl");

    /// <summary>The version of etcd, such as 3.4.23.</summary>
    public static Version Version => EtcdVersion.Value;

    private static string Find(string name) =>
        Needs.FindEtcdProgram(name) ?? throw new InvalidOperationException($"This test needs {Needs.Etcd}.");
}
