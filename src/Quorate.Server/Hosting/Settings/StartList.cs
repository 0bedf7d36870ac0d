using Quorate.Node;

namespace Quorate.Server;

/// <summary>Parses <c>n1=http://host:2380,n2=...</c>. A name that is repeated has several URLs.</summary>
internal static class StartList
{
    /// <summary>Returns an error message, or null if the list is valid.</summary>
    public static string? TryParse(string text, out IReadOnlyList<StartMember> members)
    {
        var entries = new List<(string Name, string Url)>();
        members = [];
        foreach (var part in text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        {
            if (part.Split('=', 2, StringSplitOptions.TrimEntries) is not [{ Length: > 0 } name, var url])
            {
                return $"'{part}' is not NAME=URL";
            }

            if (UrlList.TryParse(url, out var urls) is { } fault)
            {
                return fault;
            }

            entries.Add((name, urls[0]));
        }

        members = Group(entries);
        return members.Count == 0 ? "lists no member" : null;
    }

    /// <summary>Collects the URLs of each name, in the order of the entries.</summary>
    public static IReadOnlyList<StartMember> Group(IEnumerable<(string Name, string Url)> entries) =>
    [
        .. entries.GroupBy(static entry => entry.Name, static entry => entry.Url)
            .Select(static urls => new StartMember(urls.Key, [.. urls])),
    ];
}
