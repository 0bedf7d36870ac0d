using System.Diagnostics;
using System.Net;
using System.Net.Sockets;

namespace Quorate.TestKit;

/// <summary>What a test can require of the machine. Any other requirement is the name of a program on PATH.</summary>
public static class Needs
{
    public const string Linux = "Linux";
    public const string Unix = "Linux or macOS";
    public const string Root = "root privileges";
    public const string IPv6 = "IPv6";
    public const string Namespaces = "permission to create Linux mount and network namespaces";
    public const string Etcd = "etcd and etcdctl, on PATH or in the folder COMPAT_ETCD";

    // Unprivileged users need a user namespace. Where those are disabled, root can still run unshare without one.
    private static readonly Lazy<string[]?> Unshare = new(static () => FindProgram("unshare") is null
        ? null
        : Array.Find<string[]>([["--map-root-user", "--mount", "--net"], ["--mount", "--net"]], CanUnshare));

    /// <summary>
    /// The flags that let <c>unshare</c> create Linux namespaces on this machine, or null if none work.
    /// </summary>
    public static string[]? UnshareFlags => Unshare.Value;

    /// <summary>Returns the reason to skip a test, or null if the machine meets all its requirements.</summary>
    public static string? FindMissing(string[] needs) =>
        Array.Find(needs, static need => !IsMet(need)) is { } missing ? $"This test needs {missing}." : null;

    public static string? FindEtcdProgram(string name) =>
        FindProgram(name, Environment.GetEnvironmentVariable("COMPAT_ETCD"));

    /// <summary>Tries to bind <c>::1</c>, because IPv6 sockets can be created even if sysctl disables IPv6.</summary>
    public static bool HasIPv6Loopback()
    {
        try
        {
            using var socket = new Socket(AddressFamily.InterNetworkV6, SocketType.Stream, ProtocolType.Tcp);
            socket.Bind(new IPEndPoint(IPAddress.IPv6Loopback, 0));
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    private static bool IsMet(string need) => need switch
    {
        Linux => OperatingSystem.IsLinux(),
        Unix => !OperatingSystem.IsWindows(),
        Root => Environment.IsPrivilegedProcess,
        IPv6 => HasIPv6Loopback(),
        Namespaces => UnshareFlags is not null,
        Etcd => FindEtcdProgram("etcd") is not null && FindEtcdProgram("etcdctl") is not null,
        _ => FindProgram(need) is not null,
    };

    private static string? FindProgram(string name, string? folders = null) =>
        (folders ?? Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator)
            .Select(folder => Path.Join(folder, OperatingSystem.IsWindows() ? $"{name}.exe" : name))
            .FirstOrDefault(File.Exists);

    private static bool CanUnshare(string[] flags)
    {
        var start = new ProcessStartInfo("unshare", [.. flags, "true"]) { RedirectStandardError = true };
        using var process = Process.Start(start)!;
        process.WaitForExit();
        return process.ExitCode == 0;
    }
}

/// <summary>An xUnit fact that is skipped, with a reason, if one of its <see cref="Needs"/> is missing.</summary>
public sealed class FactNeedingAttribute(params string[] needs) : FactAttribute
{
    public override string? Skip { get; set; } = Needs.FindMissing(needs);
}

/// <summary>A theory that is skipped on a machine that lacks one of its <see cref="Needs"/>.</summary>
public sealed class TheoryNeedingAttribute(params string[] needs) : TheoryAttribute
{
    public override string? Skip { get; set; } = Needs.FindMissing(needs);
}
