using System.CommandLine;
using Quorate.Cli.Platform;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Users;

/// <summary><c>quorate auth enable|disable|status</c>, as in etcdctl.</summary>
internal static class AuthCommand
{
    /// <summary>The name of both the administrator and the role that may do everything.</summary>
    public const string Root = "root";

    public static Command Create(CliContext context) => new("auth", "Enable or disable authentication.")
    {
        AuthCall.Define(
            new Command("enable", "Require users to log in. The user root must exist, and is given the root role."),
            context,
            EnableAsync),
        AuthCall.Define(
            new Command("disable", "Give everyone full access again. Users and roles are kept."),
            context,
            static call => call.ChangeAsync(
                static (auth, token) => auth.DisableAsync(token), "Authentication Disabled")),
        AuthCall.Define(
            new Command("status", "Show whether authentication is enabled."),
            context,
            static async call => call.Printer.PrintStatus(
                await call.AskAsync(static (auth, token) => auth.GetStatusAsync(token)))),
    };

    private static async Task EnableAsync(AuthCall call)
    {
        try
        {
            await TryEnableAsync();
        }
        catch (QuorateException e) when (AuthCall.Is(e, "root user does not have root role"))
        {
            await GrantRootRoleAsync(call);
            await TryEnableAsync();
        }

        Task TryEnableAsync() =>
            call.ChangeAsync(static (auth, token) => auth.EnableAsync(token), "Authentication Enabled");
    }

    private static async Task GrantRootRoleAsync(AuthCall call)
    {
        try
        {
            await call.AskAsync(static (auth, token) => auth.AddRoleAsync(Root, token));
        }
        catch (QuorateException e) when (e.Reason == QuorateErrorReason.RoleExists)
        {
            // The role already exists, so it only needs to be granted.
        }

        await call.AskAsync(static (auth, token) => auth.GrantRoleAsync(Root, Root, token));
    }
}
