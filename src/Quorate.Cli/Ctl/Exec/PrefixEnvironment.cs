using System.Text;
using Quorate.Cli.Ctl.Dumps;
using Quorate.Cli.Ctl.History;
using Quorate.Cli.Ctl.Keys;
using Quorate.Cli.Ctl.Locks;
using Quorate.Cli.Errors;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Exec;

/// <summary>Reads the keys under some prefixes as environment variables. Its messages never contain a value.</summary>
/// <param name="call">The cluster, and our own environment.</param>
/// <param name="prefixes">A later prefix overrides an earlier one.</param>
/// <param name="separator">The text that stands for a slash in a name.</param>
internal sealed class PrefixEnvironment(ClientCall call, IReadOnlyList<Bytes> prefixes, string separator)
{
    // A command with a larger environment may fail to start, which a restart must know before it stops the old one.
    // macOS allows 1 MiB and Linux usually 2 MiB, which the arguments and the inherited variables share.
    private const int TotalKibMax = 512;

    // Each variable also needs a pointer, an equals sign and a terminator.
    private const int VariableOverheadBytes = 10;

    private static readonly StringComparer NameComparer =
        OperatingSystem.IsWindows() ? StringComparer.OrdinalIgnoreCase : StringComparer.Ordinal;

    private readonly HashSet<Bytes> _ignoredKeys = [];

    public IReadOnlyList<Bytes> Prefixes => prefixes;

    /// <summary>Whether a prefix may have no keys.</summary>
    public bool IsOptional { get; init; }

    /// <summary>The variables that a key may set although they are protected or already set.</summary>
    public IReadOnlyList<string> Allowed { get; init; } = [];

    /// <summary>Reads all prefixes at one revision, and returns the variables in the order of their names.</summary>
    /// <exception cref="CommandException">A prefix has no keys, or a key cannot be a variable.</exception>
    public async Task<List<(string Name, string? Value)>> ReadAsync(CancellationToken cancellationToken)
    {
        var read = await FilteredRead.BeginAsync(
            call, KeyRange.Prefix(prefixes[0]), new GetOptions(), point: null, cancellationToken);
        var merged = new SortedDictionary<string, KeyValue>(NameComparer);
        foreach (var prefix in prefixes)
        {
            var keys = read.ScanAsync(KeyRange.Prefix(prefix), cancellationToken);
            foreach (var (name, key) in await NameKeysAsync(prefix, keys))
            {
                merged[name] = key;
            }
        }

        CheckSize(merged.Sum(one => SizeOf(one.Key, one.Value)));
        var variables = new List<(string, string?)>();
        foreach (var (name, key) in merged)
        {
            if (MaySet(name, key.Key))
            {
                variables.Add((name, ValueOf(name, key)));
            }
        }

        return variables;
    }

    // A program that takes a lock under its own prefix would otherwise restart itself forever.
    private static bool IsSetting(KeyValue key) => !SettingNames.IsFolder(key) && LockKeys.NameOf(key) is null;

    private static long SizeOf(string name, KeyValue key) => VariableOverheadBytes + name.Length + key.Value.Length;

    private static void CheckSize(long bytes)
    {
        if (bytes > TotalKibMax * 1024)
        {
            throw new CommandException(
                $"the keys exceed the {TotalKibMax} KiB that an environment can hold; use a longer prefix");
        }
    }

    // The system's limit applies to the name and the value together.
    private static string ValueOf(string name, KeyValue key) =>
        ChildCommand.ToVariable([.. Encoding.ASCII.GetBytes(name), .. key.Value.Span])?[name.Length..]
        ?? throw new CommandException(
            $"the value of {DiffPrinter.Quote(key.Key)} cannot be a variable, because it is "
            + $"{ChildCommand.VariableLimits}; keep such values under another prefix, and export that to a directory");

    private async Task<Dictionary<string, KeyValue>> NameKeysAsync(Bytes prefix, IAsyncEnumerable<KeyValue> keys)
    {
        var named = new Dictionary<string, KeyValue>(NameComparer);
        var bytes = 0L;
        await foreach (var key in keys.Where(IsSetting))
        {
            var name = SettingNames.Flatten(Encoding.UTF8.GetString(key.Key.Span[prefix.Length..]), separator);
            if (!EnvWriter.IsDottedName(name))
            {
                throw new CommandException(
                    $"the key {DiffPrinter.Quote(key.Key)} cannot be a variable. A name may have only ASCII "
                    + "letters, digits, \"_\", \".\" and \"-\". Rename the key, or use a longer prefix");
            }

            if (!named.TryAdd(name, key))
            {
                throw new CommandException(
                    $"the keys {DiffPrinter.Quote(named[name].Key)} and {DiffPrinter.Quote(key.Key)} would both be the "
                    + $"variable {name}; rename one of them");
            }

            bytes += SizeOf(name, key);
            CheckSize(bytes);
        }

        if (named.Count == 0 && !IsOptional)
        {
            throw new CommandException(
                $"no key starts with {DiffPrinter.Quote(prefix)}; check the prefix, or add --optional")
            {
                Code = "not_found",
            };
        }

        return named;
    }

    private bool MaySet(string name, Bytes key)
    {
        if (Allowed.Contains(name, NameComparer))
        {
            return true;
        }

        if (ProtectedVariables.Contains(name))
        {
            throw new CommandException(
                $"the key {DiffPrinter.Quote(key)} would set {name}, which some programs use to load code or to "
                + $"redirect connections. Rename the key, or add --allow {name} if you trust everyone who can "
                + "write it");
        }

        var isSet = call.Context.Environment(name) is not null;
        if (isSet && _ignoredKeys.Add(key))
        {
            call.Context.WarnNow(
                $"the key {DiffPrinter.Quote(key)} is ignored, because {name} is already set; see --allow");
        }

        return !isSet;
    }
}
