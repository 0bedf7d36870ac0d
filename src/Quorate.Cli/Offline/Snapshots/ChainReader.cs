using Quorate.Cli.Errors;
using Quorate.Cli.Platform;
using Quorate.Cli.Terminal;
using Quorate.Server;
using Quorate.Storage;

namespace Quorate.Cli.Offline.Snapshots;

/// <summary>
/// Follows a file of a changes folder back to a base or to the backup, and verifies each file and each link. It never
/// skips a file. The increments are copied into one temporary file, because a chain can have thousands.
/// </summary>
/// <param name="context">The process.</param>
/// <param name="request">The arguments of the merge.</param>
/// <param name="source">The backup, or a file in its changes folder.</param>
/// <param name="folder">The changes folder.</param>
/// <param name="names">Its files, oldest first.</param>
internal sealed class ChainReader(
    CliContext context, MergeRequest request, string source, ChangesFolder folder, List<ChangesName> names)
    : IDisposable
{
    private readonly HashSet<ChangesName> _unread = [.. names];
    private readonly List<IncrementFile> _newestFirst = [];
    private IFile? _spool;
    private IFile? _first;

    public int Increments => _newestFirst.Count;

    /// <summary>Whether the chain begins with a base, and not with the backup.</summary>
    public bool HasBase { get; private set; }

    /// <summary>Returns the state of a file, or of the backup if that is null. It is valid until disposal.</summary>
    /// <exception cref="CommandException">A file is missing, damaged or unreadable.</exception>
    public BackupState Read(ChangesName? last)
    {
        var name = last;
        IncrementParent? link = null;
        using (var progress = new ProgressDisplay(context, "increments"))
        {
            var expected = last is null ? 0 : CountIncrementsUpTo(last);
            while (name is { IsBase: false })
            {
                progress.Report("reading", Increments, expected);
                link = ReadIncrement(name, link);
                name = ChangesName.Parse(link.Name);
            }
        }

        HasBase = name is not null;
        var first = ReadFirst(name, link);
        return IncrementFile.Merge(first, [.. Enumerable.Reverse(_newestFirst)]);
    }

    public void Dispose()
    {
        _spool?.Dispose();
        _first?.Dispose();
    }

    private static void CheckLink(IncrementParent? link, byte[] digest)
    {
        if (link is not null && !link.Digest.Span.SequenceEqual(digest))
        {
            throw new InvalidDataException("it is not the file that the next increment continues");
        }
    }

    // The choice of a file relies on its name.
    private static void CheckRevision(long? named, long actual)
    {
        if (named is not null && named != actual)
        {
            throw new InvalidDataException($"it holds revision {actual}, but its name says {named}");
        }
    }

    private int CountIncrementsUpTo(ChangesName last) =>
        names.TakeWhile(name => name != last).Append(last).Reverse().TakeWhile(static name => !name.IsBase).Count();

    private IncrementParent ReadIncrement(ChangesName name, IncrementParent? link)
    {
        var input = InputOf(name);
        var copy = input.AppendTo(_spool ??= input.CreateTemporary(), () => folder.Open(name));
        return input.Check(() =>
        {
            CheckLink(link, BackupFile.VerifyDigest(copy, progress: null));
            var increment = new IncrementFile(copy);
            _newestFirst.Add(increment);
            var parent = increment.ReadParent();
            CheckRevision(name.Revision, increment.ReadRevision());
            return ChangesName.Parse(parent.Name) is not null || BackupName.Parse(parent.Name) is not null
                ? parent
                : throw new InvalidDataException("the name of its parent is invalid");
        });
    }

    private BackupState ReadFirst(ChangesName? baseName, IncrementParent? link)
    {
        // The user's path is preferred, because the backup may have been decrypted or decompressed by hand.
        var backup = folder.Named is null || baseName is not null
            ? source
            : folder.PathOf(BackupName.Parse(link!.Name)!);
        var input = baseName is null ? request.InputOf(backup, ifDamaged: null, context) : InputOf(baseName);
        var file = _first = input.Open();
        return input.Check(() =>
        {
            using var progress = ProgressDisplay.Start(context, "checking");
            var opened = new BackupFile(file, BackupChecks.Digest, CancellationToken.None);
            CheckLink(link, opened.ReadDigest());
            CheckRevision(
                baseName?.Revision ?? BackupName.Parse(Path.GetFileName(backup))?.Revision, opened.Revision.Value);
            return opened.State;
        });
    }

    // Each file is read at most once, so a chain cannot loop.
    private SnapshotInput InputOf(ChangesName name) => _unread.Remove(name)
        ? request.InputOf(folder.PathOf(name), () => AdviseEarlierFile(name), context)
        : throw new CommandException($"{folder.PathOf(name)} is missing; {AdviseEarlierFile(name)}")
        {
            Code = "not_found",
        };

    private string AdviseEarlierFile(ChangesName broken)
    {
        if (names.FindLast(name => ChangesName.Order.Compare(name, broken) < 0) is not { } earlier)
        {
            return "without another copy of it, restore the backup alone, which loses the later changes";
        }

        var result = earlier.Revision > broken.Revision
            ? "has the history from before a rollback of the disks instead"
            : $"loses the changes after revision {earlier.Revision}";
        return $"without another copy of it, run `{request.Suggest(folder.PathOf(earlier), context)}`, which {result}";
    }
}
