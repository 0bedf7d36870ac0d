using Microsoft.Extensions.Configuration;

namespace Quorate.Server.Tests.Embedding;

/// <summary>
/// A list from configuration must replace the option's default, although .NET's binder normally appends to a list.
/// </summary>
public sealed class ListOptionTests
{
    private static readonly IConfiguration Configuration = new ConfigurationBuilder().AddCommandLine(
    [
        "ListenClientUrls:0=http://10.0.0.1:1", "ListenClientUrls:1=http://localhost:2379",
        "ListenPeerUrls:0=http://10.0.0.1:2", "Web:Hosts:0=kv.example",
    ]).Build();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Configured_lists_replace_the_defaults(bool bindsInPlace)
    {
        var options = bindsInPlace ? new ServerOptions() : Configuration.Get<ServerOptions>()!;
        if (bindsInPlace)
        {
            Configuration.Bind(options);
        }

        Assert.Equal(["http://10.0.0.1:1", "http://localhost:2379"], options.ListenClientUrls);
        Assert.Equal(["http://10.0.0.1:2"], options.ListenPeerUrls);
        Assert.Equal(["kv.example"], options.Web.Hosts);
        Assert.Equal(options.ListenClientUrls, Configuration.Get<EmbeddedNodeOptions>()!.ListenClientUrls);
    }

    [Fact]
    public void List_keeps_its_default_until_a_configuration_sets_that_list()
    {
        var options = new ConfigurationBuilder().AddCommandLine(["KeysMax=5", "Web:HasGateway=false"]).Build()
            .Get<ServerOptions>()!;
        Assert.Equal(["http://localhost:2380"], options.ListenPeerUrls);
        Assert.Equal([WebAccess.Any], options.Web.Hosts);
        options = new ServerOptions { Web = options.Web with { HasGateway = true } };

        Configuration.Bind(options);

        Assert.Equal(["http://10.0.0.1:2"], options.ListenPeerUrls);
        Assert.Equal(["kv.example"], options.Web.Hosts);
    }

    [Fact]
    public void Default_list_can_be_extended_or_cleared_in_code()
    {
        var defaults = new ServerOptions();

        var options = new ServerOptions
        {
            ListenClientUrls = [],
            ListenPeerUrls = [.. defaults.ListenPeerUrls, "http://10.0.0.1:2"],
            Web = defaults.Web with { Hosts = [.. defaults.Web.Hosts, "kv.example"] },
        };

        Assert.Empty(options.ListenClientUrls);
        Assert.Equal(["http://localhost:2380", "http://10.0.0.1:2"], options.ListenPeerUrls);
        Assert.Equal([WebAccess.Any, "kv.example"], options.Web.Hosts);
    }
}
