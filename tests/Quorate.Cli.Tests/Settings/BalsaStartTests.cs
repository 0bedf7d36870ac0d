using Quorate.Cli.Tests.Fakes;
using Quorate.Server;

namespace Quorate.Cli.Tests.Settings;

/// <summary>Tests startup from the environment variables of balsa, another store that Quorate imitates.</summary>
public sealed class BalsaStartTests
{
    private static readonly (string, string)[] Whole =
    [
        ("HTTP_SERVER_PORT", "8000"), ("RAFT_SERVER_PORT", "9000"), ("RAFT_NODE_ID", "n1"),
        ("RAFT_VOLUME_DIR", "/tmp/node1"),
    ];

    [Theory]
    [InlineData("")]
    [InlineData("--log-level debug")]
    public void Balsa_environment_variables_configure_a_single_node_on_loopback(string line)
    {
        var (settings, faults) = StartLineRun.Of(line, Whole);

        Assert.Empty(faults);
        Assert.Equal(("n1", "/tmp/node1", Compat.Balsa), (settings.Name, settings.DataDirectory, settings.Node.Compat));
        Assert.Equal(["http://127.0.0.1:8000"], settings.Node.ListenClientUrls);
        Assert.Equal(["http://127.0.0.1:9000"], settings.Node.AdvertisePeerUrls);
        Assert.False(settings.Node.StartsUnconfigured);
    }

    [Theory]
    [InlineData("--name other")]
    [InlineData("-id other d")]
    [InlineData("--raft-identity other --raft-dir d")]
    public void Flags_in_etcd_or_raftdb_or_Permazen_style_override_the_balsa_variables(string line)
    {
        var (settings, faults) = StartLineRun.Of(line, Whole);

        Assert.Empty(faults);
        Assert.Equal("other", settings.Name);
        Assert.NotEqual(Compat.Balsa, settings.Node.Compat);
    }

    [Fact]
    public void Etcd_environment_variables_override_the_balsa_environment_variables()
    {
        var (settings, faults) = StartLineRun.Of("", [.. Whole, ("ETCD_NAME", "other")]);

        Assert.Empty(faults);
        Assert.Equal(("other", Compat.None), (settings.Name, settings.Node.Compat));
    }

    [Fact]
    public void Setting_only_some_of_the_four_balsa_variables_is_an_error()
    {
        Assert.Equal(
            "HTTP_SERVER_PORT is set, but RAFT_NODE_ID, RAFT_VOLUME_DIR are not: set all four variables, or none",
            StartLineRun.Of("", Whole[..2]).Fault);
        Assert.Equal(
            "RAFT_SERVER_PORT is set, but HTTP_SERVER_PORT is not: set all four variables, or none",
            StartLineRun.Of("", Whole[1..]).Fault);
    }

    [Theory]
    [InlineData("x")]
    [InlineData("0")]
    [InlineData("65536")]
    public void An_invalid_port_is_rejected(string port) =>
        Assert.Equal(
            $"HTTP_SERVER_PORT '{port}' is not a port from 1 to 65535",
            StartLineRun.Of("", [("HTTP_SERVER_PORT", port), .. Whole[1..]]).Fault);
}
