using System.CommandLine;
using System.Diagnostics.CodeAnalysis;
using Quorate.Cli.Errors;
using Quorate.Cli.Platform;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Users;

/// <summary>One run of an <c>auth</c>, <c>user</c> or <c>role</c> command.</summary>
internal sealed class AuthCall(ParseResult parsed, ClientCall call, CancellationToken cancellationToken)
{
    private const string UserArgument = "USER";
    private const string RoleArgument = "ROLE";

    private static readonly (string Error, string Advice)[] NextSteps =
    [
        ("root user does not exist", "create the user root with `quorate user add`"),
        ("user name not found", "`quorate user list` shows the users"),
        ("user name already exists", "`quorate user passwd` changes a password"),
        ("role name not found", "`quorate role list` shows the roles, and `quorate role add` creates one"),
        ("role is not granted to the user", "`quorate user get` shows a user's roles"),
        ("permission is not granted to the role", "give the same key or range that `quorate role get` shows"),
        ("invalid auth management", "the root user and its root role must stay while authentication is enabled"),
    ];

    public ParseResult Parsed => parsed;

    public ClientCall Call => call;

    public CliContext Context => call.Context;

    public CancellationToken CancellationToken => cancellationToken;

    public AuthPrinter Printer { get; } = new(call);

    public static Argument<string> User() => Name(UserArgument, "user");

    public static Argument<string> Role() => Name(RoleArgument, "role");

    /// <summary>An argument for the name of a user or role, which must not be empty.</summary>
    public static Argument<string> Name(string argument, string noun)
    {
        var name = new Argument<string>(argument) { Description = $"The name of the {noun}." };
        name.Validators.Add(result =>
        {
            if (result.Tokens is [{ Value: "" }])
            {
                result.AddError($"the {noun} name is empty");
            }
        });
        return name;
    }

    /// <summary>Whether an argument names an existing user or role, which tab completion can offer.</summary>
    public static bool NamesUserOrRole([NotNullWhen(true)] Symbol? argument) =>
        argument is Argument { Name: UserArgument or RoleArgument };

    /// <summary>Lists user names or role names, depending on which the argument expects.</summary>
    public static async Task<IReadOnlyList<string>> ListNamesAsync(
        IQuorateClient client, Symbol argument, CancellationToken cancellationToken) => argument.Name == UserArgument
        ? (await client.Auth.ListUsersAsync(cancellationToken)).Users
        : (await client.Auth.ListRolesAsync(cancellationToken)).Roles;

    /// <summary>Adds the common client options to a command, and sets <paramref name="body"/> as its handler.</summary>
    public static Command Define(Command command, CliContext context, Func<AuthCall, Task> body)
    {
        var options = new ClientOptions(context) { HasFields = true };
        options.AddTo(command);
        ClientCommand.SetBody(command, options, context, async (parsed, call, cancellationToken) =>
        {
            try
            {
                await body(new AuthCall(parsed, call, cancellationToken));
                return ExitCodes.Ok;
            }
            catch (QuorateException e) when (NextSteps.FirstOrDefault(row => Is(e, row.Error)).Advice is { } advice)
            {
                throw new CommandException($"{e.Message}; {advice}", e);
            }
        });
        return command;
    }

    /// <summary>
    /// Whether the server's message contains this etcd error string. Most of these errors have no distinct error code.
    /// </summary>
    public static bool Is(QuorateException fault, string etcdError) =>
        fault.ServerMessage?.Contains(etcdError, StringComparison.Ordinal) == true;

    public string this[Argument<string> argument] => parsed.GetRequiredValue(argument);

    public Task<T> AskAsync<T>(Func<IAuthClient, CancellationToken, Task<T>> ask) =>
        call.AskAsync(client => ask(client.Auth, cancellationToken), cancellationToken);

    /// <summary>Sends a change request, and prints <paramref name="line"/> as the confirmation.</summary>
    public async Task ChangeAsync(Func<IAuthClient, CancellationToken, Task<Answer>> change, string line) =>
        Printer.PrintChange(await AskAsync(change), line);
}
