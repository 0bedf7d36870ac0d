using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Quorate.Client.Tests.Hosting;

/// <summary>An application binds <see cref="QuorateClientOptions"/> itself, or uses a connection string.</summary>
public sealed class OptionsBindingTests
{
    // Each way of binding is tested with both binders. The source generator replaces only direct calls, so calling the
    // same method through a delegate runs the reflection binder.
    private static readonly Dictionary<string, Func<IConfiguration, QuorateClientOptions>> Binders = new()
    {
        ["generated Get"] = static section => section.Get<QuorateClientOptions>()!,
        ["reflection Get"] = static section =>
            new Func<IConfiguration, QuorateClientOptions?>(ConfigurationBinder.Get<QuorateClientOptions>)(section)!,
        ["generated Bind"] = static section => BindTwice(section, static (from, to) => from.Bind(to)),
        ["reflection Bind"] = static section => BindTwice(section, ConfigurationBinder.Bind),
        ["generated Configure"] = static section =>
            Resolve(section, static (services, from) => services.Configure<QuorateClientOptions>(from)),
        ["reflection Configure"] = static section =>
            Resolve(section, OptionsConfigurationServiceCollectionExtensions.Configure<QuorateClientOptions>),
    };

    public static TheoryData<string> BinderNames => [.. Binders.Keys];

    internal static IConfiguration Section(params string[] settings) =>
        new ConfigurationBuilder().AddCommandLine([.. settings.Select(one => $"Q:{one}")]).Build().GetSection("Q");

    [Theory]
    [MemberData(nameof(BinderNames))]
    public void Configured_endpoints_replace_the_default(string binder)
    {
        var bind = Binders[binder];

        Assert.Equal(["a:1", "b:2"], bind(Section("Endpoints:0=a:1", "Endpoints:1=b:2")).Endpoints);
        Assert.Equal(["a:1", "b:2"], bind(Section("Endpoints=a:1, b:2")).Endpoints);
        Assert.Equal(["localhost:2379"], bind(Section("NeedsLeader=true")).Endpoints);
        Assert.Empty(bind(Section("Endpoints=")).Endpoints);
    }

    [Theory]
    [MemberData(nameof(BinderNames))]
    public void Tls_and_credentials_are_bound(string binder)
    {
        var options = Binders[binder](
            Section("Tls:CaFile=ca.crt", "Tls:CertFile=app.pem", "Credentials:User=app", "Credentials:Password=pw"));

        Assert.Equal(new ClientTlsOptions { CaFile = "ca.crt", CertFile = "app.pem" }, options.Tls);
        Assert.Equal(("app", "pw"), (options.Credentials!.User, options.Credentials.Secret));
    }

    [Theory]
    [MemberData(nameof(BinderNames))]
    public void Every_scalar_option_is_bound(string binder)
    {
        var scalars = typeof(QuorateClientOptions).GetProperties()
            .Where(static one => one.PropertyType.IsValueType && !one.Name.StartsWith("Bound"))
            .ToDictionary(static one => one, static one => one.GetValue(new QuorateClientOptions()) switch
            {
                bool flag => !flag,
                int => 7,
                Bytes => (Bytes)"shop/",
                _ => (object)TimeSpan.FromSeconds(7),
            });
        var section = Section([.. scalars.Select(static pair => $"{pair.Key.Name}={pair.Value}")]);
        var settings = new QuorateClientSettings { Endpoints = ["a:1"] };
        SettingsReader.Read(section, settings);

        foreach (var options in (QuorateClientOptions[])[Binders[binder](section), settings.ToOptions()])
        {
            Assert.Equal(scalars.Values, scalars.Keys.Select(one => one.GetValue(options)));
        }
    }

    [Fact]
    public void Client_settings_bind_the_same_with_the_generated_binder_and_the_reflection_binder()
    {
        var section = Section("Endpoints=a:1,b:2", "Tls:ServerName=db", "Credentials:Token=t", "Prefix=s/");
        QuorateClientSettings generated = new(), reflected = new();

        section.Bind(generated);
        new Action<IConfiguration, object>(ConfigurationBinder.Bind)(section, reflected);

        Assert.All([generated, reflected], static settings => Assert.Equal(
            (2, "db", "t"), (settings.Endpoints.Count, settings.Tls?.ServerName, settings.Credentials?.Secret)));
        Assert.All([generated, reflected], static settings => Assert.Equal("s/", $"{settings.Prefix}"));
    }

    [Fact]
    public void Connection_string_has_endpoints_and_settings()
    {
        var options = new QuorateClientSettings
        {
            ConnectionString = "https://a:1, b:2; user=app; Password='p;w=d'; Timeout=1.5s; ServerName=db; Prefix=s/",
        }.ToOptions();

        Assert.Equal(["https://a:1", "b:2"], options.Endpoints);
        Assert.Equal(("app", "p;w=d"), (options.Credentials!.User, options.Credentials.Secret));
        Assert.Equal((TimeSpan.FromSeconds(1.5), "db"), (options.CallTimeout, options.Tls!.ServerName));
        Assert.Equal("s/", $"{options.Prefix}");
    }

    [Theory]
    [InlineData("", "no endpoint is configured")]
    [InlineData("a:1;Pasword=hunter2", "unknown setting 'pasword'")]
    [InlineData("a:1,Password=hunter2", "unknown setting 'a:1,password'")]
    [InlineData("a:1;Password='hunter2", "malformed")]
    [InlineData("a:1;Password=hunter2", "Password is set, but User is not")]
    [InlineData("a:1;User=app;Token=hunter2", "Token cannot be combined")]
    [InlineData("a:1;Timeout=5", "Timeout is '5', but must be a duration")]
    [InlineData("a:1;Timeout=0s", "the call timeout must be greater than 0")]
    [InlineData("a:1;AutoSyncInterval=1ms", "AutoSyncInterval must be between 100 ms and one day")]
    [InlineData("a:1;CaFile=missing.crt", "missing.crt")]
    [InlineData("http://app:hunter2@a:1", "pass the user name and password separately")]
    public void Invalid_connection_string_is_explained_without_its_secret(string text, string expected)
    {
        var error = Assert.Throws<ArgumentException>(new QuorateClientSettings { ConnectionString = text }.ToOptions);

        Assert.Contains(expected, error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", error.ToString(), StringComparison.Ordinal);
    }

    private static QuorateClientOptions BindTwice(
        IConfiguration section, Action<IConfiguration, QuorateClientOptions> bind)
    {
        var options = new QuorateClientOptions();
        bind(section, options);
        bind(section, options);
        return options;
    }

    private static QuorateClientOptions Resolve(
        IConfiguration section, Func<IServiceCollection, IConfiguration, IServiceCollection> configure)
    {
        using var provider = configure(new ServiceCollection(), section).BuildServiceProvider();
        return provider.GetRequiredService<IOptions<QuorateClientOptions>>().Value;
    }
}
