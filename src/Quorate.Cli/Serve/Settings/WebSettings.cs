using Quorate.Server;

namespace Quorate.Cli.Serve.Settings;

/// <summary>The settings of the JSON gateway and for browsers, in etcd's words.</summary>
internal static class WebSettings
{
    private const string Gateway = "enable-grpc-gateway", Dashboard = "enable-ui";

    public static WebAccess Read(RawReader raw)
    {
        string[] origins = [.. ListOf(raw, "cors").Select(static origin => origin.TrimEnd('/'))];
        foreach (var origin in origins.Where(static origin => origin != WebAccess.Any))
        {
            raw.Require(
                Uri.TryCreate(origin, UriKind.Absolute, out var url) && url is { PathAndQuery: "/", Host.Length: > 0 },
                $"{raw.SourceOf("cors")} '{origin}' is not * or an origin such as https://ops.example.com");
        }

        return new WebAccess
        {
            HasGateway = raw.Find(Gateway) is null || raw.Switch(Gateway),
            HasDashboard = raw.Find(Dashboard) is null || raw.Switch(Dashboard),
            Origins = origins,
            Hosts = ListOf(raw, "host-whitelist") is { Length: > 0 } hosts ? hosts : [WebAccess.Any],
        };
    }

    private static string[] ListOf(RawReader raw, string name) =>
        raw.Find(name)?.Text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries) ?? [];
}
