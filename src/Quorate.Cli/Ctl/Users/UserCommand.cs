using System.CommandLine;
using Quorate.Cli.Errors;
using Quorate.Cli.Platform;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Users;

/// <summary><c>quorate user ...</c>: users, their passwords and their roles, as in etcdctl.</summary>
internal static class UserCommand
{
    public const string Name = "user";

    /// <param name="context">The process context in which the command runs.</param>
    /// <param name="input">Where a password comes from if the command line has none.</param>
    public static Command Create(CliContext context, PasswordInput input) =>
        new(Name, "Manage users, their passwords and their roles.")
        {
            Add(context, input), Delete(context), Get(context), List(context), ChangePassword(context, input),
            GrantRole(context), RevokeRole(context),
        };

    private static Command Add(CliContext context, PasswordInput input)
    {
        var (name, source) = (AuthCall.Name("NAME[:PASSWORD]", "user"), new NewPassword(input));
        name.Description = "The name of the user. Without a password, the command asks for one.";
        var none = new Option<bool>("--no-password")
        {
            Description = "Add a user who can only log in with a client certificate.",
        };
        var command = new Command("add", "Add a user without any roles.") { name, none };
        source.AddTo(command);
        return AuthCall.Define(command, context, async call =>
        {
            var (hasNone, isGiven) = (call.Parsed.GetValue(none), source.IsGiven(call.Parsed));
            if (hasNone && isGiven)
            {
                throw CommandException.Usage($"--no-password and {NewPassword.Flag} cannot be combined");
            }

            // Do not split NAME:PASSWORD if a password flag is given. The name may then contain a colon, like
            // system:node.
            var parts = hasNone || isGiven ? [call[name]] : call[name].Split(':', 2);
            var user = parts[0].Length > 0 ? parts[0] : throw CommandException.Usage("the user name is empty");
            var password = hasNone ? null : parts is [_, var inline] ? inline : await source.ReadAsync(call, user);
            await call.ChangeAsync((auth, token) => auth.AddUserAsync(user, password, token), $"User {user} created");
            WarnIfEmpty(call, password);
        });
    }

    private static Command ChangePassword(CliContext context, PasswordInput input)
    {
        var (user, source) = (AuthCall.User(), new NewPassword(input));
        var command = new Command("passwd", "Change the password of a user, which also invalidates their tokens.")
        {
            user,
        };
        source.AddTo(command);
        return AuthCall.Define(command, context, async call =>
        {
            var password = await source.ReadAsync(call, call[user]);
            await call.ChangeAsync(
                (auth, token) => auth.ChangePasswordAsync(call[user], password, token), "Password updated");
            WarnIfEmpty(call, password);
        });
    }

    private static Command Delete(CliContext context)
    {
        var user = AuthCall.User();
        return AuthCall.Define(
            new Command("delete", "Delete a user.") { user },
            context,
            call => call.ChangeAsync(
                (auth, token) => auth.DeleteUserAsync(call[user], token), $"User {call[user]} deleted"));
    }

    private static Command Get(CliContext context)
    {
        var user = AuthCall.User();
        var detail = new Option<bool>("--detail") { Description = "Also show the permissions of each role." };
        var command = new Command("get", "Show the roles of a user.") { user, detail };
        return AuthCall.Define(command, context, async call =>
        {
            var found = await call.AskAsync((auth, token) => auth.GetUserAsync(call[user], token));
            if (!call.Parsed.GetValue(detail))
            {
                call.Printer.PrintUser(call[user], found);
                return;
            }

            var permissions = new List<IReadOnlyList<KeyPermission>>();
            foreach (var role in found.Roles)
            {
                permissions.Add(await PermissionsOfAsync(call, role));
            }

            call.Printer.PrintUser(call[user], found, permissions);
        });
    }

    private static Command List(CliContext context) =>
        AuthCall.Define(new Command("list", "List the users."), context, static async call =>
        {
            var list = await call.AskAsync(static (auth, token) => auth.ListUsersAsync(token));
            call.Printer.PrintList(list, "Users", list.Users);
        });

    private static Command GrantRole(CliContext context)
    {
        var (user, role) = (AuthCall.User(), AuthCall.Role());
        return AuthCall.Define(
            new Command("grant-role", "Grant a role to a user.") { user, role },
            context,
            call => call.ChangeAsync(
                (auth, token) => auth.GrantRoleAsync(call[user], call[role], token),
                $"Role {call[role]} is granted to user {call[user]}"));
    }

    private static Command RevokeRole(CliContext context)
    {
        var (user, role) = (AuthCall.User(), AuthCall.Role());
        return AuthCall.Define(
            new Command("revoke-role", "Revoke a role from a user.") { user, role },
            context,
            call => call.ChangeAsync(
                (auth, token) => auth.RevokeRoleAsync(call[user], call[role], token),
                $"Role {call[role]} is revoked from user {call[user]}"));
    }

    private static async Task<IReadOnlyList<KeyPermission>> PermissionsOfAsync(AuthCall call, string role)
    {
        try
        {
            return (await call.AskAsync((auth, token) => auth.GetRoleAsync(role, token))).Permissions;
        }
        catch (QuorateException e) when (role == AuthCommand.Root && e.Reason == QuorateErrorReason.RoleNotFound)
        {
            // A user can have the root role even if that role was never created, so this is not an error.
            return [];
        }
    }

    // An empty password causes only a warning, because etcdctl accepts one from a script, and etcd's own tests depend
    // on that.
    private static void WarnIfEmpty(AuthCall call, string? password)
    {
        if (password is "" && !call.Context.ErrorsAreJson)
        {
            call.Context.Error.WriteLine(call.Context.ToCopy(
                "warning: the password is empty; set one with `quorate user passwd`"));
        }
    }
}
