using Quorate.Cli.Tests.Fakes;
using Quorate.Server;

namespace Quorate.Cli.Tests.Settings;

/// <summary>Parsing of startup command lines that use Permazen's flags.</summary>
public sealed class PermazenLineTests
{
    private const string Least = "--raft-dir /r --raft-identity nodeA ";

    [Fact]
    public void The_command_line_from_the_Permazen_guide_starts_a_node_without_bootstrapping_a_cluster()
    {
        var (settings, faults) = StartLineRun.Of(
            "--kv-mode --raft-dir /r --raft-identity nodeA --raft-address 10.0.0.1:1001 --arraydb /r/kvstore");

        Assert.Empty(faults);
        Assert.Equal(("nodeA", "/r", Compat.None), (settings.Name, settings.DataDirectory, settings.Node.Compat));
        Assert.Equal(["http://10.0.0.1:1001"], settings.Node.ListenPeerUrls);
        Assert.True(settings.Node.StartsUnconfigured && settings.KeepsClientPort);
        Assert.Equal((200, 750, 1000), (
            (int)settings.Node.HeartbeatInterval.TotalMilliseconds,
            (int)settings.Node.ElectionTimeout.TotalMilliseconds,
            (int)settings.Node.ElectionTimeoutMax!.Value.TotalMilliseconds));
        Assert.Equal(
            "--arraydb /r/kvstore is ignored: all data is stored in the Raft directory.",
            Assert.Single(settings.Notes));
    }

    [Theory]
    [InlineData("--raft-address 10.0.0.1", "http://10.0.0.1:9660")]
    [InlineData("--raft-address 10.0.0.1:1001", "http://10.0.0.1:1001")]
    [InlineData("--raft-address 10.0.0.1:1001 --raft-port 1002", "http://10.0.0.1:1002")]
    [InlineData("--raft-address host-a --raft-port 1002", "http://host-a:1002")]
    [InlineData("--raft-address ::1", "http://[::1]:9660")]
    [InlineData("--raft-address [::1]:1001", "http://[::1]:1001")]
    [InlineData("--raft-port 1002", "http://[::]:1002")]
    [InlineData("", "http://[::]:9660")]
    public void The_port_in_the_address_is_optional(string line, string expected)
    {
        var (settings, faults) = StartLineRun.Of(Least + line);

        Assert.Empty(faults);
        Assert.Equal([expected], settings.Node.ListenPeerUrls);
    }

    [Fact]
    public void Flags_of_later_Permazen_versions_are_also_accepted()
    {
        var (settings, faults) = StartLineRun.Of("--raft /r --raft-identity a --array /r/kv");

        Assert.Empty(faults);
        Assert.Equal("/r", settings.DataDirectory);
        Assert.Single(settings.Notes);
    }

    [Fact]
    public void The_client_port_is_not_saved_for_restarts_if_a_flag_sets_it()
    {
        var (settings, faults) = StartLineRun.Of(Least + "--listen-client-urls http://127.0.0.1:7");

        Assert.Empty(faults);
        Assert.False(settings.KeepsClientPort);
        Assert.Equal(["http://127.0.0.1:7"], settings.Node.ListenClientUrls);
    }

    [Theory]
    [InlineData("--raft-dir /r", "--raft-identity is missing")]
    [InlineData("--raft-identity a", "--raft-dir is missing")]
    [InlineData("--raft-dir a --raft b --raft-identity c", "--raft-dir and --raft are the same setting")]
    [InlineData(Least + "--raft-port x", "--raft-port 'x' is not a port from 1 to 65535")]
    [InlineData(Least + "--raft-address a:b", "--raft-address 'a:b' is not HOST or HOST:PORT")]
    [InlineData(Least + "--raft-heartbeat-timeout 750", "--raft-heartbeat-timeout (750 ms)")]
    [InlineData(Least + "--raft-min-election-timeout 1001", "--raft-max-election-timeout (1000 ms) must be at least")]
    [InlineData(Least + "--election-timeout 5 --raft-min-election-timeout 6", "are the same setting")]
    [InlineData(Least + "--initial-cluster a=http://a:1", "cannot be used with --raft-dir (Permazen)")]
    [InlineData(Least + "DIR", "DIR (raftdb, hraftd, EASC) and --raft-dir (Permazen) belong to different")]
    public void An_invalid_command_line_is_reported(string line, string expected) =>
        Assert.Contains(
            StartLineRun.Of(line).Faults, fault => fault.Contains(expected, StringComparison.Ordinal));
}
