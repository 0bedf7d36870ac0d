using System.CommandLine;
using Quorate.Cli.Parsing;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Keys;

/// <summary>The etcdctl-compatible arguments of <c>get</c>.</summary>
internal sealed class ReadOptions
{
    private readonly IKeyArguments _keys;

    private readonly Option<string> _level = new("--level")
    {
        Description = "default and consistent are linearizable reads. stale reads from one node, without a quorum.",
        DefaultValueFactory = _ => "default",
    };

    private readonly Option<string?> _consistency = new("--consistency")
    {
        Description = "etcdctl's name for --level: l (linearizable, the default) or s (serializable).",
    };

    private readonly Option<long> _limit = NumberOption.Create(
        "--limit", "The maximum number of keys to return; 0 means no limit.");

    private readonly Option<long> _revision = NumberOption.Create(
        "--rev", "Read at this revision; 0 means the latest.");

    private readonly Option<string?> _order = new("--order") { Description = "The sort order. [default: ASCEND]" };
    private readonly Option<string?> _sortBy = new("--sort-by") { Description = "The sort field. [default: KEY]" };

    private readonly Option<long> _minMod = NumberOption.Create("--min-mod-rev", "The minimum mod revision.");
    private readonly Option<long> _maxMod = NumberOption.Create("--max-mod-rev", "The maximum mod revision.");
    private readonly Option<long> _minCreate = NumberOption.Create("--min-create-rev", "The minimum create revision.");
    private readonly Option<long> _maxCreate = NumberOption.Create("--max-create-rev", "The maximum create revision.");

    public ReadOptions(IKeyArguments keys)
    {
        _keys = keys;
        _level.AcceptOnlyFromAmong("stale", "default", "consistent");
        _consistency.AcceptOnlyFromAmong("l", "s");
        _order.AcceptOnlyFromAmong(StringComparer.OrdinalIgnoreCase, "ASCEND", "DESCEND");
        _sortBy.AcceptOnlyFromAmong(
            StringComparer.OrdinalIgnoreCase, "KEY", "CREATE", "MODIFY", "VERSION", "VALUE");
    }

    public Option<bool> KeysOnly { get; } = new("--keys-only") { Description = "Print only the keys." };

    public Option<bool> CountOnly { get; } = new("--count-only") { Description = "Print only the number of keys." };

    public void AddTo(Command command)
    {
        _keys.AddTo(command);
        Option[] all =
        [
            _level, _consistency, _limit, _revision, _order, _sortBy, _minMod, _maxMod, _minCreate, _maxCreate,
            KeysOnly, CountOnly,
        ];
        foreach (var option in all)
        {
            command.Options.Add(option);
        }

        command.Validators.Add(result =>
        {
            if (result.GetValue(_consistency) is not null && result.GetResult(_level) is { Implicit: false })
            {
                result.AddError("--level and --consistency set the same thing; use only one");
            }
        });
    }

    /// <summary>Builds the read operation.</summary>
    public Op.Get Read(ParseResult parsed) => new(_keys.Read(parsed), new GetOptions
    {
        IsStaleAllowed = parsed.GetValue(_consistency) is "s" || parsed.GetValue(_level) is "stale",
        Revision = parsed.GetValue(_revision),
        Limit = parsed.GetValue(_limit),
        MinModRevision = parsed.GetValue(_minMod),
        MaxModRevision = parsed.GetValue(_maxMod),
        MinCreateRevision = parsed.GetValue(_minCreate),
        MaxCreateRevision = parsed.GetValue(_maxCreate),
        KeysOnly = parsed.GetValue(KeysOnly),
        CountOnly = parsed.GetValue(CountOnly),
        SortBy = SortByOf(parsed),
        Order = parsed.GetValue(_order)?.ToUpperInvariant() switch
        {
            "DESCEND" => SortOrder.Descending,

            // Without an explicit order, etcd would apply the limit before sorting.
            _ when SortByOf(parsed) != SortBy.Key => SortOrder.Ascending,
            _ => SortOrder.None,
        },
    });

    private SortBy SortByOf(ParseResult parsed) => parsed.GetValue(_sortBy)?.ToUpperInvariant() switch
    {
        "CREATE" => SortBy.CreateRevision,
        "MODIFY" => SortBy.ModRevision,
        "VERSION" => SortBy.Version,
        "VALUE" => SortBy.Value,
        _ => SortBy.Key,
    };
}
