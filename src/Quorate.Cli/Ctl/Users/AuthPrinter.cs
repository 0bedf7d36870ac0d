using System.Text;
using System.Text.Json;
using Quorate.Cli.Ctl.Printing;
using Quorate.Cli.Text;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Users;

/// <summary>
/// Prints the responses of the Auth service as etcdctl does. It prints no tables even on a terminal, because scripts
/// that use a pseudo-terminal wait for etcdctl's exact lines.
/// </summary>
internal sealed class AuthPrinter(ClientCall call)
{
    /// <summary>Prints the result of a change as one line. The parts are bytes, because keys may be binary.</summary>
    public void PrintChange(Answer response, params Bytes[] line) =>
        Print(response, static _ => { }, static _ => { }, () => Line(line));

    public void PrintRevoked(Answer response, string role, Bytes typedKey, KeyRange keys) => PrintChange(
        response,
        [
            .. keys.IsOneKey ? ["Permission of key ", typedKey] : Range("Permission of range ", typedKey, keys.End),
            $" is revoked from role {role}",
        ]);

    public void PrintStatus(AuthStatusAnswer status)
    {
        var isEnabled = status.IsEnabled ? "true" : "false";
        Print(
            status,
            json =>
            {
                EtcdJson.WriteIfSet(json, "enabled", status.IsEnabled);
                EtcdJson.WriteIfSet(json, "authRevision", status.AuthRevision);
            },
            fields =>
            {
                fields.Print("Enabled", isEnabled);
                fields.Print("AuthRevision", status.AuthRevision);
            },
            () =>
            {
                Line($"Authentication Status: {isEnabled}");
                Line($"AuthRevision: {status.AuthRevision}");
            });
    }

    /// <summary>Prints a list of users or roles. The title is <c>Users</c> or <c>Roles</c>.</summary>
    public void PrintList(Answer response, string title, IReadOnlyList<string> names) => Print(
        response,
        json => EtcdJson.WriteTexts(json, title.ToLowerInvariant(), names),
        _ => PrintNamesField(title, names),
        () => names.ToList().ForEach(name => Line(name)));

    public void PrintUser(string name, UserAnswer user) => Print(
        user,
        json => EtcdJson.WriteTexts(json, "roles", user.Roles),
        _ => PrintNamesField("Roles", user.Roles),
        () =>
        {
            Line($"User: {name}");
            Line(string.Join(' ', user.Roles.Prepend("Roles:")));
        });

    /// <summary>Prints a user with the permissions of each role, in the order of the user's roles.</summary>
    public void PrintUser(string name, UserAnswer user, IReadOnlyList<IReadOnlyList<KeyPermission>> permissions)
    {
        var roles = user.Roles.Zip(permissions, (role, granted) => (Name: role, Permissions: granted)).ToList();
        Print(
            user,
            json =>
            {
                EtcdJson.WriteTexts(json, "roles", user.Roles);
                json.WriteStartArray("details");
                foreach (var role in roles)
                {
                    json.WriteStartObject();
                    json.WriteString("role", role.Name);
                    WritePermissions(json, role.Permissions);
                    json.WriteEndObject();
                }

                json.WriteEndArray();
            },
            fields => roles.ForEach(role =>
            {
                fields.PrintText("Role", role.Name);
                PrintFields(fields, role.Permissions);
            }),
            () =>
            {
                Line($"User: {name}");
                foreach (var role in roles)
                {
                    Line();
                    PrintLines(role.Name, role.Permissions);
                }
            });
    }

    public void PrintRole(string name, RoleAnswer role) => Print(
        role,
        json => WritePermissions(json, role.Permissions),
        fields => PrintFields(fields, role.Permissions),
        () => PrintLines(name, role.Permissions));

    private static void WritePermissions(Utf8JsonWriter json, IReadOnlyList<KeyPermission> permissions)
    {
        if (permissions.Count == 0)
        {
            return;
        }

        json.WriteStartArray("perm");
        foreach (var (keys, access) in permissions)
        {
            json.WriteStartObject();
            EtcdJson.WriteIfSet(json, "permType", (long)access);
            EtcdJson.WriteIfSet(json, "key", Convert.ToBase64String(keys.Key.Span));
            EtcdJson.WriteIfSet(json, "range_end", Convert.ToBase64String(keys.End.Span));
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }

    private static void PrintFields(FieldPrinter fields, IReadOnlyList<KeyPermission> permissions)
    {
        foreach (var (keys, access) in permissions)
        {
            // etcdctl prints a second space here.
            fields.Print("PermType", $" {access.ToString().ToUpperInvariant()}");
            fields.Print("Key", GoText.Quote(keys.Key.Span));
            fields.Print("RangeEnd", GoText.Quote(keys.End.Span));
        }
    }

    private static Bytes[] Range(string before, Bytes key, Bytes end) =>
        end == KeyRange.All.End ? [$"{before}[", key, ", <open ended>"] : [$"{before}[", key, ", ", end, ")"];

    private void PrintLines(string role, IReadOnlyList<KeyPermission> permissions)
    {
        // The root role may do everything, whether or not the server lists that.
        if (role == AuthCommand.Root && permissions.Count == 0)
        {
            permissions = [new(KeyRange.All with { Key = Bytes.Empty }, KeyAccess.ReadWrite)];
        }

        Line($"Role {role}");
        foreach (var access in new[] { KeyAccess.Read, KeyAccess.Write })
        {
            Line($"KV {access}:");
            var granted = permissions.Where(one => one.Access == access || one.Access == KeyAccess.ReadWrite);
            foreach (var (keys, _) in granted)
            {
                var isPrefix = !keys.Key.IsEmpty && KeyRange.Prefix(keys.Key) == keys;
                call.Context.RawOut.Write("\t"u8);
                Line(keys.IsOneKey ? [keys.Key]
                    : isPrefix ? [.. Range("", keys.Key, keys.End), " (prefix ", keys.Key, ")"]
                    : Range("", keys.Key, keys.End));
            }
        }
    }

    private void PrintNamesField(string title, IReadOnlyList<string> names) => call.Context.Out.WriteLine(
        string.Join(' ', names.Select(name => GoText.Quote(Encoding.UTF8.GetBytes(name))).Prepend($"\"{title}\" :")));

    private void Print(Answer response, Action<Utf8JsonWriter> json, Action<FieldPrinter> fields, Action lines)
    {
        if (call.WantsJson)
        {
            Line(EtcdJson.Object(writer =>
            {
                EtcdJson.WriteHeader(writer, response.Header);
                json(writer);
            }));
        }
        else if (call.Form == OutputFormat.Fields)
        {
            var printer = new FieldPrinter(call.Context.Out);
            printer.PrintHeader(response.Header);
            fields(printer);
        }
        else
        {
            lines();
        }
    }

    // Prints the exact bytes to a pipe, and escapes control characters on a terminal.
    private void Line(params Bytes[] parts)
    {
        byte[] line = [.. parts.SelectMany(part => part.Span.ToArray())];
        var shown = call.Context.OutputIsTerminal
            ? Encoding.UTF8.GetBytes(TerminalText.Escape(Encoding.UTF8.GetString(line)))
            : line;
        call.Context.RawOut.Write([.. shown, (byte)'\n']);
        call.Context.RawOut.Flush();
    }
}
