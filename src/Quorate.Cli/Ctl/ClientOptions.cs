using System.CommandLine;
using System.CommandLine.Parsing;
using Quorate.Cli.Errors;
using Quorate.Cli.Network;
using Quorate.Cli.Parsing;
using Quorate.Cli.Platform;
using Quorate.Client;

namespace Quorate.Cli.Ctl;

/// <summary>The options that all client commands share.</summary>
internal sealed class ClientOptions
{
    private const string DefaultEndpoints = "127.0.0.1:2379";

    private readonly Option<string> _endpoints = new("--endpoints") { HelpName = "HOST:PORT,..." };
    private readonly Option<string> _timeout = new("--timeout", "--command-timeout") { HelpName = "DURATION" };
    private readonly Option<string> _dialTimeout = new("--dial-timeout") { HelpName = "DURATION" };
    private readonly SecurityOptions _security;
    private readonly string? _usualForm;
    private readonly (string? Name, string? Cluster) _usualDomain;

    private readonly Option<string?> _domain = new("--discovery-srv", "-d")
    {
        Description = "Look up the endpoints in the SRV records _etcd-client._tcp.DOMAIN and "
            + "_etcd-client-ssl._tcp.DOMAIN, unless --endpoints is given. [env: ETCDCTL_DISCOVERY_SRV]",
        HelpName = "DOMAIN",
    };

    private readonly Option<string?> _domainCluster = new("--discovery-srv-name")
    {
        Description = "Use the SRV records _etcd-client-NAME._tcp.DOMAIN instead. [env: ETCDCTL_DISCOVERY_SRV_NAME]",
        HelpName = "NAME",
    };

    private readonly Option<bool> _insecureDiscovery = new("--insecure-discovery")
    {
        Description = "Set to false to use only the -ssl SRV records and require certificates for DOMAIN. "
            + "[env: QUORATE_INSECURE_DISCOVERY, ETCDCTL_INSECURE_DISCOVERY]",
    };

    private readonly Option<string?> _clusterId = new("--cluster-id")
    {
        Description = "Fail without changing anything unless the endpoints belong to the cluster with this ID, as "
            + "shown by `quorate status -w wide`. 0 means a node that is in no cluster yet.",
        HelpName = "ID",
    };

    private readonly Option<string> _wait = new("--wait")
    {
        Description = "How long to keep retrying while no node is reachable or there is no leader.",
        HelpName = "DURATION",
        DefaultValueFactory = _ => "0s",
    };

    private readonly Option<string?> _writeOut = new("--write-out", "-w", "-o")
    {
        Description = "The output format; wide is a table with all columns. The default is a table on a terminal and "
            + "simple otherwise. [env: QUORATE_WRITE_OUT, ETCDCTL_WRITE_OUT]",
    };

    private readonly Option<bool> _hex = new("--hex") { Description = "Print keys and values in hexadecimal." };
    private readonly Option<bool> _json = new("--json") { Description = "Short for --write-out json." };

    public ClientOptions(CliContext context, string usualTimeout = "5s")
    {
        _security = new SecurityOptions(context);
        Describe(_endpoints, "The nodes to connect to, tried in order", "ENDPOINTS", DefaultEndpoints);
        Describe(_timeout, "The timeout for each request", "COMMAND_TIMEOUT", usualTimeout);
        Describe(_dialTimeout, "The timeout for connecting to a node", "DIAL_TIMEOUT", "2s");
        _usualForm = FromEnvironment(context, "WRITE_OUT")?.ToLowerInvariant();

        // Unlike other client settings, DNS discovery ignores the QUORATE_ variables. QUORATE_DISCOVERY_SRV is a server
        // setting, and its domain may have no SRV records for clients.
        _usualDomain = (
            context.Environment("ETCDCTL_DISCOVERY_SRV")?.Trim(),
            context.Environment("ETCDCTL_DISCOVERY_SRV_NAME")?.Trim());
        _dialTimeout.Validators.Add(result => RejectInvalidDuration(result, smallest: TimeSpan.FromMilliseconds(1)));
        _endpoints.Validators.Add(RejectInvalidEndpoints);
        _clusterId.Validators.Add(RejectInvalidClusterId);
        _timeout.Validators.Add(result => RejectInvalidDuration(result, smallest: TimeSpan.FromMilliseconds(1)));
        _wait.Validators.Add(result => RejectInvalidDuration(result, smallest: TimeSpan.Zero));
        _writeOut.AcceptOnlyFromAmong("simple", "json", "fields", "table", "wide");

        void Describe(Option<string> option, string words, string variable, string usual)
        {
            option.Description = $"{words}. [env: QUORATE_{variable}, ETCDCTL_{variable}]";
            option.DefaultValueFactory = _ => FromEnvironment(context, variable) ?? usual;
        }
    }

    /// <summary>Whether the command supports the "fields" output format even though it prints no keys.</summary>
    public bool HasFields { get; init; }

    /// <inheritdoc cref="ConnectionOptions.FailsOverEarly"/>
    public bool FailsOverEarly { get; init; }

    /// <summary>
    /// Maps the name of each shared option to whether it takes a value. These options may also precede the command.
    /// </summary>
    public static IReadOnlyDictionary<string, bool> Names { get; } = new Dictionary<string, bool>
    {
        ["--endpoints"] = true,
        ["--cluster-id"] = true,
        ["--discovery-srv"] = true,
        ["-d"] = true,
        ["--discovery-srv-name"] = true,
        ["--insecure-discovery"] = false,
        ["--cacert"] = true,
        ["--cert"] = true,
        ["--key"] = true,
        ["--user"] = true,
        ["--password"] = true,
        ["--auth-jwt-token"] = true,
        ["--insecure-skip-tls-verify"] = false,
        ["--insecure-transport"] = false,
        ["--timeout"] = true,
        ["--command-timeout"] = true,
        ["--dial-timeout"] = true,
        ["--wait"] = true,
        ["--write-out"] = true,
        ["-w"] = true,
        ["-o"] = true,
        ["--json"] = false,
        ["--hex"] = false,
    };

    /// <summary>
    /// Whether the arguments select JSON. It checks the raw words, so that parse errors are JSON too.
    /// </summary>
    public static bool AskForJson(string[] args)
    {
        string[] words = [.. args.TakeWhile(arg => arg != "--")];
        return words.Any(word => word is "--json" or "-w=json" or "-o=json" or "--write-out=json")
            || words.Zip(words.Skip(1)).Any(pair => pair is ("-w" or "-o" or "--write-out", "json"));
    }

    /// <summary>
    /// Adds all shared options. A command that prints keys or leases supports all of etcdctl's formats.
    /// </summary>
    public void AddTo(Command command, bool printsKeys = false)
    {
        AddConnectionTo(command);
        AddFormsTo(command, printsKeys);
    }

    /// <summary>Adds the output format options.</summary>
    public void AddFormsTo(Command command, bool printsKeys = false)
    {
        command.Options.Add(_writeOut);
        command.Options.Add(_json);
        if (printsKeys)
        {
            command.Options.Add(_hex);
        }

        command.Validators.Add(result =>
        {
            if (result.GetValue(_json) && WriteOutOf(result) is { } form and not "json")
            {
                result.AddError($"--json and --write-out {form} cannot be combined");
            }
            else if (WriteOutOf(result) == "fields" && !printsKeys && !HasFields)
            {
                result.AddError("this command does not support --write-out fields; use simple, json, table or wide");
            }
        });
    }

    /// <summary>Adds the options for endpoints, security and timeouts.</summary>
    public void AddConnectionTo(Command command)
    {
        command.Options.Add(_endpoints);
        command.Options.Add(_clusterId);
        command.Options.Add(_domain);
        command.Options.Add(_domainCluster);
        command.Options.Add(_insecureDiscovery);
        _security.AddTo(command);
        command.Options.Add(_timeout);
        command.Options.Add(_dialTimeout);
        command.Options.Add(_wait);
    }

    /// <summary>The selected output format.</summary>
    public OutputFormat FormOf(CommandResult result) => NameOfForm(result) switch
    {
        "simple" => OutputFormat.Simple,
        "fields" => OutputFormat.Fields,
        "table" => OutputFormat.Table,
        "wide" => OutputFormat.Wide,
        "json" => OutputFormat.Json,
        _ => OutputFormat.Usual,
    };

    /// <summary>Creates the <see cref="ClientCall"/> for a command.</summary>
    public ClientCall Begin(ParseResult parsed, ConnectionOptions at, CliContext around, ByteNotation? shellNotation) =>
        new(at, around)
        {
            Form = FormOf(parsed.CommandResult),
            IsHex = parsed.CommandResult.Command.Options.Contains(_hex) && parsed.GetValue(_hex),
            ShellNotation = shellNotation,
        };

    /// <summary>Whether an option selects an output format.</summary>
    public bool SelectsFormat(ParseResult parsed) =>
        parsed.GetValue(_writeOut) is not null || parsed.GetValue(_json) || parsed.GetValue(_hex);

    /// <summary>Reads the connection settings, and prompts for a missing password if that is allowed.</summary>
    /// <exception cref="CommandException">A setting is invalid.</exception>
    public ConnectionOptions Read(ParseResult parsed, bool mayPrompt = true)
    {
        var (list, serverName) = FindEndpoints(parsed);
        var tls = _security.ReadTls(parsed, serverName);
        _ = EndpointList.TryParse(list, defaultsToTls: tls is not null, out var endpoints, out _);
        _ = Duration.TryParse(parsed.GetRequiredValue(_timeout), out var timeout);
        _ = Duration.TryParse(parsed.GetRequiredValue(_wait), out var wait);
        _ = Duration.TryParse(parsed.GetRequiredValue(_dialTimeout), out var dial);
        return new ConnectionOptions
        {
            Endpoints = endpoints,
            ClusterId = ExpectedCluster.TryParse(parsed.GetValue(_clusterId), out var cluster) ? cluster : null,
            Tls = tls,
            Credentials = _security.ReadCredentials(parsed, mayPrompt),
            Timeout = timeout,
            Wait = wait,
            DialTimeout = dial,
            FailsOverEarly = FailsOverEarly,
        };
    }

    private static string? FromEnvironment(CliContext context, string name) =>
        ClientVariables.Find(context, name)?.Value.Trim();

    private (string List, string? ServerName) FindEndpoints(ParseResult parsed)
    {
        var domain = parsed.GetValue(_domain) ?? _usualDomain.Name;
        if (string.IsNullOrEmpty(domain) || parsed.GetResult(_endpoints) is { Implicit: false })
        {
            return (parsed.GetRequiredValue(_endpoints), null);
        }

        var records = new SrvDomain(domain, parsed.GetValue(_domainCluster) ?? _usualDomain.Cluster);
        var isInsecure = _security.ReadSwitch(parsed, _insecureDiscovery) ?? true;
        var urls = records.Find(SrvDomain.Clients);
        if (isInsecure)
        {
            return (string.Join(',', urls), null);
        }

        // Keep only the TLS URLs, and return the user's domain as the name that server certificates must match. The
        // host names in the SRV records cannot be trusted for that, because DNS responses can be forged.
        return urls.Where(static url => url.StartsWith("https:", StringComparison.Ordinal)).ToArray() is [_, ..] secure
            ? (string.Join(',', secure), domain.TrimEnd('.'))
            : throw new CommandException(
                $"DNS has no SRV record {records.NameOf($"{SrvDomain.Clients}-ssl")}, which "
                + $"{_insecureDiscovery.Name}=false requires");
    }

    // Flags override environment variables.
    private string? NameOfForm(CommandResult result) =>
        WriteOutOf(result) ?? (result.GetValue(_json) ? "json" : _usualForm);

    // Validators run before the parser has reported an option without its value, and reading that value would throw.
    private string? WriteOutOf(CommandResult result) =>
        result.GetResult(_writeOut) is { Implicit: false, Tokens: [] } ? null : result.GetValue(_writeOut);

    private static void RejectInvalidEndpoints(OptionResult result)
    {
        var text = result.GetValueOrDefault<string>() ?? "";
        if (!EndpointList.TryParse(text, out _, out var fault))
        {
            result.AddError($"--endpoints: {fault}");
        }
    }

    private static void RejectInvalidClusterId(OptionResult result)
    {
        var text = result.GetValueOrDefault<string?>();
        if (!ExpectedCluster.TryParse(text, out _))
        {
            result.AddError(
                $"--cluster-id '{text}' is not a cluster ID; use the hexadecimal ID that `quorate status -w wide` "
                + "shows for a member of the cluster that you mean");
        }
    }

    private static void RejectInvalidDuration(OptionResult result, TimeSpan smallest)
    {
        var text = result.GetValueOrDefault<string>() ?? "";
        if (!Duration.TryParse(text, out var duration) || duration < smallest)
        {
            result.AddError($"{result.Option.Name} '{text}' is not {Duration.Expected}");
        }
    }
}
