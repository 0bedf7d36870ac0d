using Quorate.Cli.Errors;
using Quorate.Cli.Platform;
using Quorate.Server;

namespace Quorate.Cli.Offline.Snapshots;

/// <summary>The verified files of one chain, up to a point. Its state is valid until disposal.</summary>
internal sealed class OpenChain : IDisposable
{
    public const string AtOption = "--at";

    private readonly CliContext _context;
    private readonly MergeRequest _request;
    private readonly BackupName? _backup;
    private ChainReader? _reader;
    private ChangesName? _last;

    private OpenChain(string source, MergeRequest request, CliContext context)
    {
        (_context, _request, Source) = (context, request, source);
        _backup = BackupName.Parse(Path.GetFileName(source));
        Folder = new ChangesFolder(source, context);
    }

    public ChangesFolder Folder { get; }

    public IReadOnlyList<StoredFile> Files { get; private set; } = [];

    /// <summary>The state of the last file.</summary>
    public BackupState State { get; private set; } = null!;

    /// <summary>The revision of the point.</summary>
    public long Revision { get; private set; }

    /// <summary>The path of the last file.</summary>
    public string Source { get; private set; }

    /// <summary>The time of the last file; null for a backup that was not scheduled.</summary>
    public DateTimeOffset? TakenAt => _last?.TakenAt ?? _backup?.TakenAt;

    public int Increments => _reader!.Increments;

    /// <inheritdoc cref="ChainReader.HasBase"/>
    public bool HasBase => _reader!.HasBase;

    /// <summary>Reads a backup with its changes up to a point, or the chain up to a base or increment.</summary>
    /// <exception cref="CommandException">A file is missing or damaged, or the chain lacks the point.</exception>
    public static OpenChain From(string source, BackupPoint? point, MergeRequest request, CliContext context) =>
        new OpenChain(source, request, context).Read(point, followsChanges: true);

    /// <summary>Like <see cref="From"/>, but ends with the given file even if that is a backup with changes.</summary>
    public static OpenChain UpTo(ChainFile last, BackupPoint? point, MergeRequest request, CliContext context) =>
        new OpenChain(last.Path, request, context).Read(point, followsChanges: false);

    /// <summary>Loads the state as a restore does, which checks the store's invariants. It writes nothing.</summary>
    public void Validate() =>
        _request.InputOf(Source, ifDamaged: null, _context).Check(() =>
        {
            using var machine = State.ToState().LoadWithoutValues();
            return machine.CurrentRevision;
        });

    public void Dispose()
    {
        _reader?.Dispose();
        Folder.Dispose();
    }

    private OpenChain Read(BackupPoint? point, bool followsChanges)
    {
        try
        {
            // A policy may allow listing only the prefix itself, which is enough for a backup without changes.
            Files = followsChanges || Folder.Named is not null ? Folder.List() : [];
            var names = ChangesName.Of(Files);
            _last = Folder.Named ?? FindLast(names, point?.Point ?? default);
            _reader = new ChainReader(_context, _request, Source, Folder, names);
            State = _request.Guard(() => _reader.Read(_last));
            Source = _last is null ? Source : Folder.PathOf(_last);
            Revision = point is null ? State.Revision.Value : _request.Guard(() => Resolve(point, names));
            return this;
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    // Returns the first file that reaches the point, or else the newest one. Null stands for the backup itself.
    private ChangesName? FindLast(List<ChangesName> names, RestorePoint point)
    {
        if (_backup is not null && Reaches(_backup.Revision, _backup.TakenAt))
        {
            return null;
        }

        // After a rollback, a revision occurs twice.
        var candidates = point.Revision is null ? names : names[MergeNotes.FindLastBranch(names)..];
        return candidates.Find(name => Reaches(name.Revision, name.TakenAt)) ?? names.LastOrDefault();

        bool Reaches(long revision, DateTimeOffset takenAt) => revision >= point.Revision || takenAt > point.Time;
    }

    private long Resolve(BackupPoint at, List<ChangesName> names)
    {
        if (at.Revision > State.Revision.Value)
        {
            throw CommandException.Usage($"{AtOption} {at.Revision} is after the last revision, {State.Revision}");
        }

        try
        {
            return at.Resolve(State, AtOption, static _ => "");
        }
        catch (CommandException outside)
        {
            // The store was compacted beyond the point by the time of that file.
            var advice = names.TakeWhile(name => _last is not null && name != _last).LastOrDefault() is { } earlier
                ? $"for the last state before that, at revision {earlier.Revision}, run "
                    + $"`{_request.Suggest(Folder.PathOf(earlier), _context)}`"
                : _last is null ? "use an earlier backup" : "restore the backup itself for the state before that";
            throw CommandException.Usage($"{outside.Message}; {advice}");
        }
    }
}
