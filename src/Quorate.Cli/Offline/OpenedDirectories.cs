using Quorate.Cli.Errors;
using Quorate.Node;
using Quorate.Storage;

namespace Quorate.Cli.Offline;

/// <summary>
/// The data directories that <c>quorate recover</c> uses, which stay locked until it ends. All but the one being
/// recovered are read through an overlay file system, so that they are never modified.
/// </summary>
internal sealed class OpenedDirectories : IDisposable
{
    private readonly List<DataDirectory> _all = [];

    private OpenedDirectories()
    {
    }

    /// <summary>The directory that is recovered.</summary>
    public DataDirectory Own => _all[0];

    public static OpenedDirectories Open(string own, IReadOnlyList<string> surveyed)
    {
        var files = OfflineCommand.Files;
        var opened = new OpenedDirectories();
        try
        {
            opened.Add(files, own);
            foreach (var path in surveyed)
            {
                opened.Add(new OverlayFileSystem(files), path);
            }

            return opened;
        }
        catch (Exception e) when (e is StorageException or CommandException)
        {
            opened.Dispose();
            throw;
        }
    }

    /// <summary>Inspects all directories, and checks that the first is the right one to recover from.</summary>
    /// <exception cref="RecoveryRefusedException">The first directory is not the right one.</exception>
    public RecoveryPlan PlanRecovery() =>
        RecoveryPlan.Judge(DirectorySurvey.Read(Own, verifiesSegments: false), [.. _all.Skip(1).Select(ReadOther)]);

    public void Dispose() => _all.ForEach(directory => directory.Dispose());

    private static DirectorySurvey ReadOther(DataDirectory directory)
    {
        try
        {
            return DirectorySurvey.Read(directory, verifiesSegments: false);
        }
        catch (StorageException e)
        {
            throw new CommandException(
                $"{directory.Path} cannot be surveyed; remove it from --survey to continue without it. {e.Message}");
        }
    }

    private void Add(IFileSystem files, string path)
    {
        var full = Path.TrimEndingDirectorySeparator(Path.GetFullPath(path));
        if (_all.Exists(other => PathRules.SameName(PathRules.Current, other.Path, full)))
        {
            throw new CommandException($"{full} is given twice: list each directory once")
            {
                Code = "invalid_argument",
            };
        }

        _all.Add(OfflineCommand.Open(files, full));
    }
}
