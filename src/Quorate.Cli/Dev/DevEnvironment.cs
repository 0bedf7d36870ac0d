using Quorate.Cli.Errors;
using Quorate.Cli.Platform;
using Quorate.Cli.Serve.Settings;
using Quorate.Cli.Serve.Spellings;

namespace Quorate.Cli.Dev;

/// <summary>Decides which <c>QUORATE_*</c> and <c>ETCD_*</c> variables the nodes inherit.</summary>
internal sealed class DevEnvironment
{
    // Settings that the nodes must not inherit. They differ for each node, or would keep the nodes from forming a
    // cluster that `dev` can poll.
    private static readonly string[] Conflicting =
    [
        "name", "data-dir", "in-memory", "config-file", "listen-client-urls", "listen-client-http-urls",
        "listen-peer-urls", "listen-metrics-urls", "advertise-client-urls", "initial-advertise-peer-urls",
        "initial-cluster", "initial-cluster-state", "initial-cluster-token", "bootstrap", "join", "discovery",
        "discovery-endpoints", "discovery-srv", "discovery-srv-name", "force-new-cluster", "compat", "host-whitelist",
        "cert-file", "key-file", "client-cert-file", "client-key-file", "trusted-ca-file", "client-cert-auth",
        "client-crl-file", "client-cert-allowed-hostname", "auto-tls", "peer-cert-file", "peer-key-file",
        "peer-client-cert-file", "peer-client-key-file", "peer-trusted-ca-file", "peer-client-cert-auth",
        "peer-crl-file", "peer-cert-allowed-cn", "peer-cert-allowed-hostname", "peer-auto-tls", "root-password",
        "root-password-file",
    ];

    /// <exception cref="CommandException">An inherited variable would keep the nodes from starting.</exception>
    public DevEnvironment(CliContext context)
    {
        Ignored = Given(Conflicting);
        Applied = Given(ServeStart.FileKeys.Except(Conflicting));
        var start = new ServeStart(name => Ignored.Contains(name) ? null : context.Environment(name), context.HostName)
        {
            VariableNames = context.VariableNames(),
        };
        _ = start.Read(new GivenFlags(flag => flag == "name" ? "n1" : null, directory: null), out var errors);
        if (errors.Count > 0)
        {
            throw new CommandException(string.Join("; ", errors));
        }

        string[] Given(IEnumerable<string> settings) =>
        [
            .. from prefix in new[] { Variables.OwnPrefix, Variables.EtcdPrefix }
               let layer = SettingSources.Environment(prefix, context.Environment)
               from setting in settings
               let given = layer(setting)
               where given is not null
               select given.Value.Source,
        ];
    }

    /// <summary>The variables that are removed from the nodes' environment.</summary>
    public IReadOnlyList<string> Ignored { get; }

    /// <summary>The names of the configuration variables that every node inherits.</summary>
    public IReadOnlyList<string> Applied { get; }

    /// <summary>The startup messages that list the ignored and the applied variables.</summary>
    public IEnumerable<string> Describe(int nodes = NodeCount.Default)
    {
        if (Ignored.Count > 0)
        {
            yield return $"ignoring environment variables that conflict with dev: {string.Join(", ", Ignored)}";
        }

        if (Applied.Count > 0)
        {
            var receivers = nodes == 1 ? "the node" : $"all {DevText.Count(nodes)}";
            yield return $"passing environment variables to {receivers}: {string.Join(", ", Applied)}";
        }
    }
}
