using System.CommandLine;
using Quorate.Cli.Common;
using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Server;
using Command = System.CommandLine.Command;

namespace Quorate.Cli.Offline.Snapshots;

/// <summary>
/// The etcd-compatible flags of <c>snapshot restore</c>, which describe the new member and its cluster.
/// </summary>
internal sealed class RestoreOptions
{
    private readonly Option<string> _name = Text("--name", "NAME", "Name of this member.", "default");
    private readonly Option<string> _path = Text(
        "--data-dir", "DIR", "The data directory to create. [default: NAME.quorate]");

    private readonly Option<string> _list = Text(
        "--initial-cluster", "NAME=URL,...", "All members of the new cluster. [default: only this one]");

    private readonly Option<string> _token = Text(
        "--initial-cluster-token", "TOKEN", "Distinguishes clusters with the same members.", "etcd-cluster");

    private readonly Option<string> _urls = Text(
        "--initial-advertise-peer-urls", "URL,...",
        $"Peer URLs of this member. [default: from --initial-cluster, or {SettingTable.DefaultPeerUrl}]");

    private readonly Option<long> _revision = NumberOption.Create(
        "--revision", "Restore the keys as they were at this revision. [default: the snapshot's latest]");

    private readonly Option<long> _bump = NumberOption.Create(
        "--bump-revision", "Increase the revision by N, to exceed any that clients have seen.");

    private readonly Option<bool> _compacted = new("--mark-compacted")
    {
        Description = "Compact all history, so that watchers resynchronize. Use with --bump-revision.",
    };

    public void AddTo(Command command)
    {
        foreach (var option in new Option[] { _path, _name, _list, _token, _urls, _revision, _bump, _compacted })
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
        Refuse(_urls, UrlList.TryParse(given ?? SettingTable.DefaultPeerUrl, out var urls));
        IReadOnlyList<StartMember> lines = [new(name, urls)];
        Refuse(_list, parsed.GetValue(_list) is { } list ? StartList.TryParse(list, out lines) : null);
        Refuse(_bump, parsed.GetValue(_bump) > 0 == parsed.GetValue(_compacted)
            ? null
            : $"and {_compacted.Name} must be used together: otherwise watchers would silently miss changes");
        var own = lines.FirstOrDefault(line => line.Name == name)?.PeerUrls ?? urls;
        var member = new MemberOptions
        {
            Name = name,
            DataDirectory = HomePath.ExpandNew(
                _path.Name, parsed.GetValue(_path)?.Trim() ?? $"{name}.quorate", context.Environment),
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

        Refuse(_urls, given is null || own.ToHashSet().SetEquals(urls)
            ? null
            : $"differs from {_list.Name}, which has {name} at {string.Join(',', own)}");
        return member;
    }

    /// <summary>The state of a backup at the chosen revision, with the bump if one is asked for.</summary>
    public StateImport ReadState(ParseResult parsed, BackupFile backup)
    {
        var (first, last) = (Math.Max(1, backup.CompactRevision.Value), backup.Revision.Value);
        var at = parsed.GetResult(_revision) is null ? last : parsed.GetValue(_revision);
        Refuse(_revision, at >= first && at <= last
            ? null
            : $"{at} is not in this snapshot, which holds revisions {first} to {last}");
        var state = backup.ToState(new Revision(at));

        // Leave half of the revision range for future writes.
        var (bump, most) = (parsed.GetValue(_bump), (long.MaxValue / 2) - last);
        if (bump == 0)
        {
            return state;
        }

        Refuse(_bump, bump <= most ? null : $"must be at most {most}");
        var revision = new Revision(last + bump);
        return state.WithBumpMarker(revision.Value) with { Revision = revision, CompactRevision = revision };
    }

    private static Option<string> Text(string name, string value, string words, string? usual = null) => new(name)
    {
        Description = words,
        HelpName = value,
        DefaultValueFactory = usual is null ? null : _ => usual,
    };

    private static void Refuse(Option option, string? fault)
    {
        if (fault is not null)
        {
            throw CommandException.Usage($"{option.Name} {fault}");
        }
    }
}
