using System.Text;

namespace Quorate.Cli.Ctl.Dumps;

/// <summary>The warnings of an export. Each is reported once, with the settings that it applies to.</summary>
/// <param name="listsAll">Whether to name every setting, rather than the first few.</param>
internal sealed class ExportNotes(bool listsAll)
{
    private const int ListedMax = 10;

    private readonly OrderedDictionary<(string Finding, string Advice), (long Count, List<string> Names)> _found = [];

    public IEnumerable<string> Warnings =>
        from one in _found
        let names = string.Join(", ", one.Value.Names.Select(Quote))
        let more = one.Value.Count - one.Value.Names.Count
        select one.Key.Finding + (names is "" ? "" : $": {names}")
            + (more > 0 ? $" and {more} more (-o wide lists all)" : "")
            + (one.Key.Advice is "" ? "" : $"; {one.Key.Advice}");

    public static string Quote(string name) => ImportSource.Quote(Encoding.UTF8.GetBytes(name));

    /// <summary>Records a warning about a setting, or about the whole file if the name is null.</summary>
    public void Warn(string finding, string? name, string advice = "")
    {
        var (count, names) = _found.TryGetValue((finding, advice), out var known) ? known : (0, []);
        if (name is not null && (++count <= ListedMax || listsAll))
        {
            names.Add(name);
        }

        _found[(finding, advice)] = (count, names);
    }
}
