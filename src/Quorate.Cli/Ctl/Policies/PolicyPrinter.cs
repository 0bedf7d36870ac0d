using System.Text.Json;
using Quorate.Cli.Ctl.Printing;
using Quorate.Cli.Parsing;
using Quorate.Cli.Terminal;
using Quorate.Cli.Text;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Policies;

/// <summary>Prints policies as tables, or as JSON with the field names of the gRPC messages.</summary>
internal static class PolicyPrinter
{
    private const string NotSet = "-";

    private static readonly TableColumn[] PrefixColumns =
        [new("prefix"), .. Numbers("keep-history", "bytes", "max-bytes", "keys", "max-keys", "stored", "max-stored")];

    private static readonly TableColumn[] UserColumns =
        [new("user"), .. Numbers("max-requests/s", "watchers", "max-watchers", "leases", "max-leases")];

    public static void PrintChange(ClientCall call, Answer response, string line)
    {
        if (call.WantsJson)
        {
            PrintJson(call.Context.RawOut, response);
        }
        else
        {
            call.Context.Out.WriteLine(line);
        }
    }

    public static void Print(ClientCall call, PolicyListAnswer list)
    {
        if (call.WantsJson)
        {
            PrintJson(call.Context.RawOut, list);
            return;
        }

        if (list.Prefixes.Count > 0)
        {
            call.Print(PrefixColumns, [.. list.Prefixes.Select(RowOf)]);
        }

        if (list is { Prefixes.Count: > 0, Users.Count: > 0 })
        {
            call.Context.Out.WriteLine();
        }

        if (list.Users.Count > 0)
        {
            call.Print(UserColumns, [.. list.Users.Select(RowOf)]);
        }

        if (list is { Prefixes: [], Users: [] } && call.Context.OutputIsTerminal)
        {
            call.Context.Out.WriteLine("There are no policies.");
        }
    }

    private static IEnumerable<TableColumn> Numbers(params string[] titles) =>
        titles.Select(static title => new TableColumn(title) { IsNumber = true });

    private static TableRow RowOf(PrefixPolicyInfo policy) => new(
        ByteNotation.Text.WordOf(policy.Prefix),
        policy.Settings.KeepHistory is { } time ? SpanText.Rounded(time) : NotSet,
        Size(policy.UsedBytes), Size(policy.Settings.MaxBytes), Count(policy.UsedKeys), Count(policy.Settings.MaxKeys),
        Size(policy.StoredBytes), Size(policy.MaxStoredBytes));

    private static TableRow RowOf(UserPolicyInfo policy) => new(
        ByteNotation.Text.WordOf((Bytes)policy.User), Count(policy.Settings.MaxRequestsPerSecond),
        Count(policy.UsedWatchers), Count(policy.Settings.MaxWatchers),
        Count(policy.UsedLeases), Count(policy.Settings.MaxLeases));

    /// <summary>Formats a size without a space before the unit, so that scripts can split the columns.</summary>
    public static string Size(long? bytes) => bytes is { } size ? SizeText.Of(size).Replace(" ", "") : NotSet;

    private static string Count(long? count) => count is null ? NotSet : $"{count}";

    private static void PrintJson(Stream output, Answer response)
    {
        using var json = new Utf8JsonWriter(output, EtcdJson.Form);
        json.WriteStartObject();
        EtcdJson.WriteHeader(json, response.Header);
        if (response is PolicyListAnswer list)
        {
            Write(json, list);
        }

        json.WriteEndObject();
        json.Flush();
        output.WriteByte((byte)'\n');
    }

    private static void Write(Utf8JsonWriter json, PolicyListAnswer list)
    {
        json.WriteStartArray("prefixes");
        foreach (var policy in list.Prefixes)
        {
            var (prefix, settings, bytes, keys) = policy;
            json.WriteStartObject();
            json.WriteBase64String("prefix", prefix.Span);
            json.WriteNumber("keep_history_seconds", (long)(settings.KeepHistory?.TotalSeconds ?? 0));
            json.WriteNumber("max_bytes", settings.MaxBytes ?? 0);
            json.WriteNumber("max_keys", settings.MaxKeys ?? 0);
            json.WriteNumber("used_bytes", bytes);
            json.WriteNumber("used_keys", keys);
            json.WriteNumber("stored_bytes", policy.StoredBytes);
            json.WriteNumber("max_stored_bytes", policy.MaxStoredBytes ?? 0);
            json.WriteEndObject();
        }

        json.WriteEndArray();
        json.WriteStartArray("users");
        foreach (var (user, settings, watchers, leases) in list.Users)
        {
            json.WriteStartObject();
            json.WriteString("user", user);
            json.WriteNumber("max_requests_per_second", settings.MaxRequestsPerSecond ?? 0);
            json.WriteNumber("max_watchers", settings.MaxWatchers ?? 0);
            json.WriteNumber("max_leases", settings.MaxLeases ?? 0);
            json.WriteNumber("used_watchers", watchers);
            json.WriteNumber("used_leases", leases);
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }
}
