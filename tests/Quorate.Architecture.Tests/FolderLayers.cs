using System.Text.RegularExpressions;

namespace Quorate.Architecture.Tests;

/// <summary>
/// Checks that the folders of a project are layers. Folders may share a namespace, so references are found by the
/// names of top-level types. A dependency that names no type, such as a call of an extension method, is not seen.
/// </summary>
internal static partial class FolderLayers
{
    /// <summary>The folder name used for files that are directly in the project's folder.</summary>
    public const string Root = ".";

    private const string Keywords = "new|return|is|as|in|out|ref|case|or|and|not|when|await|throw|else|params|this";

    /// <summary>Finds references to a folder that is not in a lower layer, and folders that have no layer.</summary>
    /// <param name="project">The project's folder, such as <c>src/Quorate.Node</c>.</param>
    /// <param name="layers">
    /// The layer of each folder. A subfolder is part of its parent unless it is listed too, as in <c>Api/Grpc</c>.
    /// </param>
    public static IEnumerable<Finding> Violations(string project, IReadOnlyDictionary<string, int> layers) =>
        Violations(project, layers, Repository.FilesUnder(".cs", project).ToDictionary(file => file, Repository.Read));

    /// <summary>Finds layer violations in <c>sources</c>, which maps each file's path to its text.</summary>
    public static IEnumerable<Finding> Violations(
        string project, IReadOnlyDictionary<string, int> layers, IReadOnlyDictionary<string, string> sources)
    {
        var files = sources
            .Select(source => new Source(
                source.Key, FolderOf(source.Key[(project.Length + 1)..], layers), SourceText.CodeOnly(source.Value)))
            .ToList();
        var listed = files.Where(file => layers.ContainsKey(file.Folder)).ToList();
        var foldersOfType = listed
            .SelectMany(file => NamesIn(file, TopLevelType()), (file, type) => (type, file.Folder))
            .ToLookup(pair => pair.type, pair => pair.Folder);

        // Collect member names, so that they are not mistaken for type references. They are grouped by file name stem,
        // because the parts of a partial type, such as Member.cs and Member.Async.cs, share their members.
        var membersOfStem = listed
            .SelectMany(file => NamesIn(file, MemberDeclaration()), (file, member) => (file.Stem, member))
            .ToHashSet();

        var unlisted =
            from file in files.Except(listed).DistinctBy(file => file.Folder)
            select new Finding(file.Path, 1, $"the folder {file.Folder} has no layer");
        var upward =
            from file in listed
            let code = EnumBody().Replace(file.Code, body => SourceText.Blank(body.Value))
            from use in Name().Matches(code)
            let type = use.Groups["name"].Value
            let folders = foldersOfType[type]
            where folders.Any() && !folders.Any(used => used == file.Folder || layers[used] < layers[file.Folder])
            where use.Groups["certain"].Success || !membersOfStem.Contains((file.Stem, type))
            select new Finding(
                file.Path, code.AsSpan(0, use.Index).Count('\n') + 1,
                $"{file.Folder} must not use {type}, which is in {folders.First()}");
        return unlisted.Concat(upward).Distinct();
    }

    private static string FolderOf(string file, IReadOnlyDictionary<string, int> layers) =>
        layers.Keys.Where(folder => file.StartsWith(folder + "/", StringComparison.Ordinal)).MaxBy(key => key.Length)
        ?? (file.Split('/') is [var top, _, ..] ? top : Root);

    private static IEnumerable<string> NamesIn(Source file, Regex declaration) =>
        declaration.Matches(file.Code).Select(match => match.Groups["name"].Value);

    // Namespaces are file-scoped, so a top-level type starts in the first column.
    [GeneratedRegex(
        @"^(public|internal) [a-z ]*?((class|struct|record|interface|enum) |delegate \S+ )+(?<name>[A-Z]\w*)",
        RegexOptions.Multiline)]
    private static partial Regex TopLevelType();

    // Matches the name in the declaration of a property, field, method, record parameter or nested type.
    [GeneratedRegex($@"(\w(?<!\b({Keywords}))|[\w>\])][>\]?)]) (?<name>[A-Z]\w*)(?=\s*[{{(,);=:<])")]
    private static partial Regex MemberDeclaration();

    [GeneratedRegex(@"(?<=\benum \w+[^{]*)\{[^}]*\}")]
    private static partial Regex EnumBody();

    // Matches a possible type reference: a capitalized name that neither follows a member access nor precedes "=" or
    // ":". The group "certain" matches if the name follows "new" or precedes a variable name. Such a name is a type
    // even if a member has the same name.
    [GeneratedRegex(
        @"(?<certain>\bnew )?(?<!\w|(?<!\.|\bQuorate(\.\w+)+)\.)(?<name>[A-Z]\w*)\b(?!:| = | =\r?\n)"
        + @"(?<certain>(?=(\?|\[\]|>)* (?!(is|as|and|or|switch|with|when)\b)[A-Za-z_]))?")]
    private static partial Regex Name();

    private sealed record Source(string Path, string Folder, string Code)
    {
        public string Stem { get; } = Path[..Path.IndexOf('.', Path.LastIndexOf('/'))];
    }
}
