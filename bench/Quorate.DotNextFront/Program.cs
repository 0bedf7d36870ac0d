// One node of a key-value store on DotNext's Raft, for eng/check dotnext. It takes the flags of a Quorate node, and:
//
//   --peers http|tcp   which of DotNext's transports the members speak

using System.Net;
using DotNext.Net.Cluster.Consensus.Raft;
using DotNext.Net.Cluster.Consensus.Raft.Http;
using DotNext.Net.Cluster.Consensus.Raft.Membership;
using DotNext.Net.Cluster.Consensus.Raft.StateMachine;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Quorate.DotNextFront;

// The default of 150 ms would hold elections whenever the machine is busy.
const int electionMs = 1000;

var builder = WebApplication.CreateSlimBuilder(args);
builder.Logging.SetMinimumLevel(LogLevel.Warning);

// Turn this logger off. If it is enabled at any level, every request creates an Activity and a logging scope.
builder.Logging.AddFilter("Microsoft.AspNetCore.Hosting.Diagnostics", LogLevel.None);
var members = Flag("initial-cluster").Split(',').Select(member => new Uri(member.Split('=')[1])).ToList();
await using var store = new Store(new DirectoryInfo(Path.Combine(Flag("data-dir"), "snapshots")));
await store.RestoreAsync();
await using var log = new WriteAheadLog(
    new WriteAheadLog.Options
    {
        Location = Path.Combine(Flag("data-dir"), "wal"),

        // The default chunk size is one memory page, which would create a new file every few puts.
        ChunkSize = 4 << 20,
        ConcurrencyLevel = 256,

        // DotNext documents PrivateMemory as its fastest strategy for writes. Commits are still durable although strace
        // shows no fsync, because the writes use O_SYNC.
        MemoryManagement = WriteAheadLog.MemoryManagementStrategy.PrivateMemory,
    },
    store);
await (Flag("peers") == "tcp" ? RunOverTcpAsync() : RunOverHttpAsync());

async Task RunOverHttpAsync()
{
    builder.WebHost.UseUrls(Flag("listen-client-urls"), Flag("listen-peer-urls"));
    builder.Configuration["publicEndPoint"] = Flag("initial-advertise-peer-urls");
    builder.Configuration["coldStart"] = "false";
    builder.Configuration["lowerElectionTimeout"] = $"{electionMs}";
    builder.Configuration["upperElectionTimeout"] = $"{2 * electionMs}";
    builder.Services.AddSingleton<IPersistentState>(log)
        .UseInMemoryConfigurationStorage(all => members.ForEach(member => all.Add(new UriEndPoint(member))));
    builder.JoinCluster();
    await using var app = builder.Build();
    app.UseConsensusProtocolHandler();
    app.Run(new Door(app.Services.GetRequiredService<IRaftCluster>(), store, Flag("name")).AnswerAsync);
    await app.RunAsync();
}

async Task RunOverTcpAsync()
{
    builder.WebHost.UseUrls(Flag("listen-client-urls"));
    await using var app = builder.Build();
    var settings = new RaftCluster.TcpConfiguration(IPEndPoint.Parse(new Uri(Flag("listen-peer-urls")).Authority))
    {
        ColdStart = false,
        LowerElectionTimeout = electionMs,
        UpperElectionTimeout = 2 * electionMs,
        TransmissionBlockSize = 64 << 10,
        ConfigurationStorage = null,
        LoggerFactory = app.Services.GetRequiredService<ILoggerFactory>(),
    };
    var storage = (InMemoryClusterConfigurationStorage<EndPoint>)settings.ConfigurationStorage!;
    var all = storage.CreateInitialConfigurationBuilder();
    members.ForEach(member => all.Add(IPEndPoint.Parse(member.Authority)));
    all.Build();
    await using var cluster = new RaftCluster(settings) { AuditTrail = log };
    await cluster.StartAsync(CancellationToken.None);
    app.Run(new Door(cluster, store, Flag("name")).AnswerAsync);
    await app.RunAsync();
    await cluster.StopAsync(CancellationToken.None);
}

string Flag(string name) => builder.Configuration[name] ?? throw new ArgumentException($"--{name} is missing.");
