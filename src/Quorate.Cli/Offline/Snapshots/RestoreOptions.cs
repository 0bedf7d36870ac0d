using System.CommandLine;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Cli.Platform;
using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Server;
using Command = System.CommandLine.Command;
using HistoryPoint = Quorate.Client.HistoryPoint;

namespace Quorate.Cli.Offline.Snapshots;

/// <summary>
/// The etcd-compatible flags of <c>snapshot restore</c>, which describe the new member and its cluster.
/// </summary>
internal sealed class RestoreOptions
{
    private readonly Option<string> _name = Text("--name", "NAME", "Name of this member.", "default");
    private readonly Option<string> _path = Text(
        "--data-dir", "DIR", "The data directory to create. [default: NAME.quorate]");

    private readonly Option<string> _wal = Text(
        "--wal-dir", "DIR", "An empty directory for the WAL. [default: in the data directory]");

    private readonly Option<string> _list = Text(
        "--initial-cluster", "NAME=URL,...", "All members of the new cluster. [default: only this one]");

    private readonly Option<string> _token = Text(
        "--initial-cluster-token", "TOKEN", "Distinguishes clusters with the same members.", "etcd-cluster");

    private readonly Option<string> _urls = Text(
        "--initial-advertise-peer-urls", "URL,...",
        $"Peer URLs of this member. [default: from --initial-cluster, or {SettingTable.DefaultPeerUrl}]");

    private readonly Option<long> _revision = NumberOption.Create(
        "--revision", "Restore the keys as they were at this revision. [default: the snapshot's latest]");

    private readonly Option<HistoryPoint?> _at = PointOption.Create(
        "--at", "Like --revision, but also accepts a timestamp or an age such as '10m ago'.");

    private readonly Option<long> _bump = NumberOption.Create(
        "--bump-revision", "Increase the revision by N, to exceed any that clients have seen.");

    private readonly Option<bool> _compacted = new("--mark-compacted")
    {
        Description = "Compact all history, so that watchers resynchronize. Use with --bump-revision.",
    };

    public void AddTo(Command command)
    {
        Option[] options = [_path, _wal, _name, _list, _token, _urls, _revision, _at, _bump, _compacted];
        foreach (var option in options)
        {
            command.Options.Add(option);
        }
    }

    /// <summary>The options of the member to create.</summary>
    /// <exception cref="CommandException">The flags are invalid or inconsistent.</exception>
    public MemberOptions ReadMember(ParseResult parsed, CliContext context)
    {
        var name = parsed.GetRequiredValue(_name).Trim();
        var given = parsed.GetValue(_urls);
        Reject(_urls, UrlList.TryParse(given ?? SettingTable.DefaultPeerUrl, out var urls));
        IReadOnlyList<StartMember> lines = [new(name, urls)];
        Reject(_list, parsed.GetValue(_list) is { } list ? StartList.TryParse(list, out lines) : null);
        Reject(_bump, parsed.GetValue(_bump) > 0 == parsed.GetValue(_compacted)
            ? null
            : $"and {_compacted.Name} must be used together: otherwise watchers would silently miss changes");
        var own = lines.FirstOrDefault(line => line.Name == name)?.PeerUrls ?? urls;
        var member = new MemberOptions
        {
            Name = name,
            DataDirectory = HomePath.ExpandNew(
                _path.Name, parsed.GetValue(_path)?.Trim() ?? $"{name}.quorate", context.Environment),
            WalDirectory = parsed.GetValue(_wal)?.Trim() is { Length: > 0 } wal
                ? Path.GetFullPath(HomePath.ExpandNew(_wal.Name, wal, context.Environment))
                : null,
            AllowsOtherFiles = parsed.GetValue(_path) is { } path && Serve.EtcdDirectory.IsAt(path),
            InitialCluster = lines,
            AdvertisePeerUrls = own,
            InitialClusterToken = parsed.GetRequiredValue(_token).Trim(),
        };
        var unreachable = lines.Select(
            static line => new MemberChange.Add(line.Name, line.PeerUrls, StaysLearner: false).FindFault());
        if (member.Validate().Concat(unreachable).OfType<string>().FirstOrDefault() is { } fault)
        {
            throw CommandException.Usage(fault);
        }

        Reject(_urls, given is null || own.ToHashSet().SetEquals(urls)
            ? null
            : $"differs from {_list.Name}, which has {name} at {string.Join(',', own)}");
        return member;
    }

    /// <summary>Reads a backup's state at the chosen revision, and applies any requested revision bump.</summary>
    public StateImport ReadState(ParseResult parsed, BackupState backup, CliContext context)
    {
        var last = backup.Revision.Value;
        var (point, hasRevision) = (parsed.GetValue(_at), parsed.GetResult(_revision) is not null);
        Reject(_at, point is not null && hasRevision ? $"and {_revision.Name} cannot be used together" : null);
        var at = hasRevision
            ? BackupPoint.Require(parsed.GetValue(_revision), backup, _revision.Name)
            : new BackupPoint(point ?? HistoryPoint.Now, context)
                .Resolve(backup, _at.Name, static found => $"; restore any other members with --at {found}");
        var state = backup.ToState(new Revision(at));

        // Limit the revision bump, so that half of the 64-bit revision range remains for future writes.
        var (bump, most) = (parsed.GetValue(_bump), (long.MaxValue / 2) - last);
        if (bump == 0)
        {
            return state;
        }

        Reject(_bump, bump <= most ? null : $"must be at most {most}");
        return state.BumpTo(new Revision(last + bump));
    }

    private static Option<string> Text(string name, string value, string words, string? usual = null) => new(name)
    {
        Description = words,
        HelpName = value,
        DefaultValueFactory = usual is null ? null : _ => usual,
    };

    private static void Reject(Option option, string? fault)
    {
        if (fault is not null)
        {
            throw CommandException.Usage($"{option.Name} {fault}");
        }
    }
}
