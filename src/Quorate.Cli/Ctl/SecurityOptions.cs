using System.CommandLine;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Cli.Platform;
using Quorate.Client;
using Quorate.Server;

namespace Quorate.Cli.Ctl;

/// <summary>etcdctl's flags and variables for TLS and credentials.</summary>
internal sealed class SecurityOptions
{
    private readonly CliContext _context;
    private readonly Option<string?> _ca, _certificate, _key, _user, _password;
    private readonly Option<string?>? _token;
    private readonly Option<bool> _insecureTransport, _skipVerify;

    /// <param name="context">Supplies the variables and the terminal.</param>
    /// <param name="isDestination">Whether these are the <c>--dest-</c> flags of <c>make-mirror</c>.</param>
    public SecurityOptions(CliContext context, bool isDestination = false)
    {
        _context = context;
        _ca = Create<string?>("cacert", "FILE", "Use TLS and trust the certificate authorities in this PEM file");
        _certificate = Create<string?>("cert", "FILE", "Use TLS and present the client certificate in this PEM file");
        _key = Create<string?>("key", "FILE", "The private key of the client certificate");
        _user = Create<string?>("user", "NAME[:PASSWORD]", "Log in as this user. Prompts for a missing password");
        _password = Create<string?>("password", "PASSWORD", "The password. The user name may then contain a colon");
        _token = isDestination ? null : Create<string?>("auth-jwt-token", "TOKEN", "Send this token instead of a user");
        _skipVerify = Create<bool>("insecure-skip-tls-verify", null, "Use TLS and accept any server certificate");
        _insecureTransport = Create<bool>(
            "insecure-transport", null, "Set to false to use TLS with the system's certificate authorities");

        Option<T> Create<T>(string name, string? value, string description)
        {
            var option = new Option<T>($"--{(isDestination ? "dest-" : "")}{name}") { HelpName = value };
            option.Description = isDestination
                ? $"Like --{name}, for the destination. [env: QUORATE_{VariableOf(option)}]"
                : $"{description}. [env: QUORATE_{VariableOf(option)}, ETCDCTL_{VariableOf(option)}]";
            return option;
        }
    }

    /// <summary>The flags whose value is or may contain a secret.</summary>
    public static IReadOnlyList<string> SecretFlags { get; } =
        ["--user", "--password", "--auth-jwt-token", "--dest-user", "--dest-password"];

    public void AddTo(Command command)
    {
        Option?[] all = [_ca, _certificate, _key, _user, _password, _token, _skipVerify, _insecureTransport];
        foreach (var option in all.OfType<Option>())
        {
            command.Options.Add(option);
        }
    }

    /// <summary>The value of a switch, from its flag or else its variable; null if neither is set.</summary>
    /// <exception cref="CommandException">The variable is not a Boolean.</exception>
    public bool? ReadSwitch(ParseResult parsed, Option<bool> option) =>
        parsed.GetResult(option) is { Implicit: false } ? parsed.GetValue(option)
        : ClientVariables.Find(_context, VariableOf(option)) is not var (name, value) ? null
        : BoolText.Parse(value.Trim()) ?? throw CommandException.Usage($"{name} must be true or false, not '{value}'");

    /// <summary>The TLS settings; null if no flag asks for TLS.</summary>
    /// <exception cref="CommandException">The flags or their files are invalid.</exception>
    public ClientTlsOptions? ReadTls(ParseResult parsed, string? serverName = null)
    {
        var tls = new ClientTlsOptions
        {
            CaFile = ReadPath(parsed, _ca),
            CertFile = ReadPath(parsed, _certificate),
            KeyFile = ReadPath(parsed, _key),
            InsecureSkipVerify = ReadSwitch(parsed, _skipVerify) ?? false,
            ServerName = serverName,
        };
        if (tls is { KeyFile: not null, CertFile: null })
        {
            throw CommandException.Usage($"{Find(parsed, _key)!.Source} requires {_certificate.Name}");
        }

        try
        {
            tls.Validate();
        }
        catch (ArgumentException invalid)
        {
            var advice = tls is { CertFile: not null, KeyFile: null }
                && invalid.Message.EndsWith("key file", StringComparison.Ordinal) ? $" with {_key.Name}" : "";
            throw CommandException.Usage(invalid.Message + advice);
        }

        return (ReadSwitch(parsed, _insecureTransport) ?? true) && tls == new ClientTlsOptions() ? null : tls;
    }

    /// <summary>The credentials; null if there are none.</summary>
    /// <param name="parsed">The command line.</param>
    /// <param name="mayPrompt">Whether a missing password is read from the terminal or standard input.</param>
    /// <exception cref="CommandException">The flags conflict, or the password is missing.</exception>
    public ClientCredentials? ReadCredentials(ParseResult parsed, bool mayPrompt)
    {
        var (user, password, token) = (Find(parsed, _user), Find(parsed, _password), Find(parsed, _token));
        (user, token) = (user is { Value: "" } ? null : user, token is { Value: "" } ? null : token);
        if (user is not null && token is not null && user.IsFlag == token.IsFlag)
        {
            throw CommandException.Usage($"{user.Source} and {token.Source} cannot be combined");
        }

        if (token is not null && user is not { IsFlag: true })
        {
            return FromToken(token);
        }

        if (user is null)
        {
            return password is { IsFlag: true }
                ? throw CommandException.Usage($"{_password.Name} requires {_user.Name}")
                : null;
        }

        // Flags override variables, so "--user name:password" ignores a password from the environment.
        var hasOwnPassword = user.Value.Contains(':', StringComparison.Ordinal)
            && (password is null or { Value: "" } || (user.IsFlag && !password.IsFlag));
        var parts = hasOwnPassword ? user.Value.Split(':', 2) : [user.Value];
        var name = parts[0].Length > 0 ? parts[0] : throw CommandException.Usage($"{user.Source} has no user name");
        return ClientCredentials.FromPassword(name, hasOwnPassword ? parts[1] : password?.Value ?? Prompt());

        string Prompt() =>
            (mayPrompt ? PasswordPrompt.Read(_context, _token is null ? "Destination password: " : "Password: ") : null)
            ?? throw CommandException.Usage(
                $"no password was given for {user.Source}; set QUORATE_{VariableOf(_password)}, or use "
                + $"{_password.Name} or standard input");
    }

    private static string VariableOf(Option option) => option.Name[2..].Replace('-', '_').ToUpperInvariant();

    private static ClientCredentials FromToken(Setting token)
    {
        try
        {
            return ClientCredentials.FromToken(token.Value);
        }
        catch (ArgumentException invalid)
        {
            throw CommandException.Usage($"{token.Source}: {invalid.Message}");
        }
    }

    // Rejects an empty path. It probably comes from an unset shell variable, and ignoring it could turn TLS off.
    private string? ReadPath(ParseResult parsed, Option<string?> option) => Find(parsed, option) switch
    {
        null => null,
        { Value: "" } => throw CommandException.Usage($"{option.Name} is empty"),
        var path => HomePath.Expand(path.IsFlag ? path.Value : path.Value.Trim(), _context.Environment),
    };

    // Reads a flag, or else its environment variable. A variable may come from a file with Windows line endings, so
    // trailing line breaks are trimmed. Spaces are kept, because they may be part of a password.
    private Setting? Find(ParseResult parsed, Option<string?>? option) =>
        option is null ? null
        : parsed.GetValue(option) is { } given ? new Setting(option.Name, given)
        : ClientVariables.Find(_context, VariableOf(option)) is var (name, value)
            ? new Setting(name, value.TrimEnd('\r', '\n'))
        : null;

    private sealed class Setting(string source, string value)
    {
        /// <summary>The name of the flag or variable.</summary>
        public string Source => source;

        public string Value => value;

        public bool IsFlag => source.StartsWith('-');
    }
}
