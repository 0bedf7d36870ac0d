namespace Quorate.Cli.Learn;

/// <summary>The scenarios in the Lessons folder, which are embedded in this assembly.</summary>
internal static class Catalog
{
    private const string ResourcePrefix = "lessons/";

    /// <summary>The lessons and the sandboxes. A file's name is its position followed by its id.</summary>
    public static CatalogEntry[] BuiltIn() =>
    [
        .. typeof(Catalog).Assembly.GetManifestResourceNames()
            .Where(name => name.StartsWith(ResourcePrefix, StringComparison.Ordinal))
            .Order(StringComparer.Ordinal)
            .Select(name => EntryOf(name.Split('-', 2)[1], Read(name), name)),
    ];

    /// <summary>An entry for a scenario, which gets <paramref name="name"/> as its title unless it has one.</summary>
    public static CatalogEntry EntryOf(string id, string text, string name)
    {
        var lesson = ScenarioFile.Parse(text).Lesson;
        return new(id, lesson.Title is "" ? name : lesson.Title, lesson.Steps.Length > 0, text);
    }

    private static string Read(string name)
    {
        using var reader = new StreamReader(typeof(Catalog).Assembly.GetManifestResourceStream(name)!);
        return reader.ReadToEnd();
    }
}
