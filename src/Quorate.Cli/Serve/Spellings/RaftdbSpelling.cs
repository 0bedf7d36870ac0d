using Quorate.Cli.Serve.Settings;
using Quorate.Server;

namespace Quorate.Cli.Serve.Spellings;

/// <summary>
/// The flag style of raftdb, hraftd and EASC: <c>-id X -haddr H -raddr R [-join T] [-inmem] DIR</c>. The node starts a
/// single-node cluster or joins an existing one.
/// </summary>
internal sealed class RaftdbSpelling : Spelling
{
    public const string Directory = "DIR";

    public override string Owner => "raftdb, hraftd, EASC";

    public override IReadOnlyList<ServeFlag> Flags { get; } =
    [
        new("id", "NAME", "Name of this member. [default: its Raft address]") { Dashes = "-" },
        new("haddr", "HOST:PORT", "Address to listen on for clients. [default: localhost:11000]") { Dashes = "-" },
        new("raddr", "HOST:PORT", "Address to listen on for peers. [default: localhost:12000]") { Dashes = "-" },
        ServeFlag.Switch("inmem", "Same as --in-memory; DIR is then optional.") with { Dashes = "-" },
    ];

    public override string? FirstUsed(GivenFlags given) =>
        base.FirstUsed(given) ?? (given.Directory is null ? null : Directory);

    public override void Translate(GivenFlags given, SettingDraft draft)
    {
        draft.Set("name", Find(given, "id"));
        draft.SetAddress("listen-client-urls", Find(given, "haddr"));
        draft.SetAddress("listen-peer-urls", Find(given, "raddr"));
        draft.Set("in-memory", Find(given, "inmem"));
        draft.Set("data-dir", given.Directory is { } directory ? new RawSetting(directory, Directory) : null);
        draft.Default("listen-client-urls", "http://localhost:11000", "-haddr");
        draft.Default("listen-peer-urls", "http://localhost:12000", "-raddr");
        draft.Default("compat", "raftdb", "--compat");
        draft.Need("data-dir", "the data directory is missing: add it as the last argument, or use -inmem");
        draft.IsNamedByAddress = true;
        draft.GuessesHost = true;

        // Allow remote calls to /join, /setup and /shutdown only if a raftdb-style flag was given. This method also
        // runs for etcd's flags plus a positional data directory, and such a command line must not expose those
        // endpoints.
        draft.AllowsRemoteSetup = given.FirstOf(Flags) is not null;
        RejectStartList(given, draft);
        if (given.Directory is ("help" or "version" or "serve" or "etcd" or "gateway" or "grpc-proxy") and var word
            && given.FirstOf(Flags) is null && !DirectoryChecks.IsInitialized(word))
        {
            draft.Fault($"'{word}' is not a subcommand of serve; for a data directory of that name, write ./{word}");
        }
    }
}
