using System.Text;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Cli.Platform;
using Quorate.Cli.Terminal;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Dumps.Directories;

/// <summary>Reads each file of a directory as one pair, with its bytes unchanged.</summary>
internal sealed class DirectoryReader(
    string name, FileSelection selection, TransactionLimits limits, CliContext context)
    : PairReader(name, limits, context)
{
    // Kubernetes updates a mounted ConfigMap by pointing this link at a new folder, so it leads to one whole version.
    private const string KubernetesLink = "..data";
    private const string Advice = "leave it out with --exclude and its key";

    private List<(string Name, string Path)>? _files;

    /// <inheritdoc/>
    public override bool OmitsPrefix => true;

    /// <inheritdoc/>
    public override IEnumerable<DumpPair> Read(string title, CancellationToken cancellationToken)
    {
        using var progress = new ProgressDisplay(Context);
        var bytes = 0L;
        _files ??= Guard(() => FindFiles(cancellationToken));
        foreach (var file in _files)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var pair = Guard(() => ReadFile(file.Name, file.Path));
            yield return pair;
            bytes += pair.Value.Length;
            if (bytes > DumpFile.QuietBytes)
            {
                progress.Report(title, bytes, total: null);
            }
        }
    }

    protected override CommandException TooLarge(DumpPair pair) =>
        Fault($"{ImportSource.Quote(pair.Key)} exceeds the limit of {Limits.CommitBytes} bytes; {Advice}");

    private static string Follow(string root, string link, string name)
    {
        var target = DirectoryEntries.Resolve(link);
        var problem = !DirectoryEntries.IsWithin(root, target) ? "leads out of the directory"
            : Path.GetRelativePath(root, target).Split(Path.DirectorySeparatorChar).Any(DirectoryEntries.IsGit)
                ? "leads into .git"
            : !Path.Exists(target) ? "has no target"
            : null;
        return problem is null
            ? target
            : throw new IOException($"the link {ExportNotes.Quote(name)} {problem}; {Advice}");
    }

    private List<(string, string)> FindFiles(CancellationToken cancellationToken)
    {
        var root = DirectoryEntries.Resolve(Path.GetFullPath(HomePath.Expand(Name, Context.Environment)));
        var version = Path.Join(root, KubernetesLink);
        if (DirectoryEntries.IsLink(version))
        {
            root = Follow(root, version, KubernetesLink);
        }

        var files = new List<(string, string)>();
        Visit(root, "", [root]);
        return files.Count > 0 ? files : throw new IOException("it has no files to import");

        void Visit(string directory, string folder, string[] ancestors)
        {
            cancellationToken.ThrowIfCancellationRequested();
            foreach (var entry in DirectoryEntries.Of(directory).Where(static one => !DirectoryEntries.IsGit(one.Name)))
            {
                var relative = folder + entry.Name;
                if (!selection.Includes(relative, entry))
                {
                    continue;
                }

                var path = entry.LinkTarget is null ? entry.FullName : Follow(root, entry.FullName, relative);
                if (!Directory.Exists(path))
                {
                    files.Add((relative, path));
                }
                else if (ancestors.Contains(path))
                {
                    throw new IOException($"the link {ExportNotes.Quote(relative)} forms a loop; {Advice}");
                }
                else
                {
                    Visit(path, $"{relative}/", [.. ancestors, path]);
                }
            }
        }
    }

    private DumpPair ReadFile(string relative, string path)
    {
        var empty = new DumpPair(Encoding.UTF8.GetBytes(relative), Value: [], Line: 0);
        var file = new FileInfo(path);
        if (!file.Exists && relative.Contains('\uFFFD'))
        {
            throw new IOException($"the name {ExportNotes.Quote(relative)} is not valid UTF-8; rename it");
        }

        // A pipe or a device has no length either, and opening it could block.
        return file.Length == 0 ? empty
            : file.Length > Limits.CommitBytes ? throw TooLarge(empty)
            : empty with { Value = File.ReadAllBytes(path) };
    }
}
