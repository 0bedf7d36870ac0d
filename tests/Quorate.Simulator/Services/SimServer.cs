using Microsoft.Extensions.Logging.Abstractions;
using Quorate.Node;
using Quorate.Server;
using Quorate.Server.Services;

namespace Quorate.Simulator;

/// <summary>The real service layer of one simulated process. It ends with that process.</summary>
internal sealed class SimServer : INodeControl
{
    private static readonly ServerOptions Options = new()
    {
        Limits = new ClientLimits { MemoryBudgetBytes = 1 << 30 },
        Auth = new AuthOptions { BcryptCost = 4, SimpleTokenTtl = TimeSpan.FromDays(3650) },
    };

    public SimServer(SimNode node, NodeHost host, MemberOptions settings, SimRandom random)
    {
        (Node, Host, Executor) = (node, host, new SimExecutor(node, random));
        Services = new ServiceLayer(
            new PolledMember(host, Executor.Time), Options, settings, Executor.Time, this, NullLogger.Instance,
            scheduler: Executor.Scheduler);
    }

    public SimNode Node { get; }

    public NodeHost Host { get; }

    public SimExecutor Executor { get; }

    public ServiceLayer Services { get; }

    /// <summary>
    /// The open watch. The simulator opens at most one per server, because the server would recheck the permissions of
    /// several watches in hash table order, which is not deterministic.
    /// </summary>
    public WatchProbe? Watch { get; set; }

    public ulong Applied => Host.Member.Machine.Applied.Index;

    public string JoinAnswer => "";

    public void BeginStop(string askedBy) => throw new SimulatorException("no simulated client stops a node");

    /// <summary>Authenticates and admits a request, as every API does first.</summary>
    public ValueTask<(Caller Caller, Failure? Denial)> AdmitAsync(Login login, Access access)
    {
        var certificate = login is { User: { } user, Token: null } ? new VerifiedCertificate(user, false) : null;
        var credentials = Credentials.Of(address: null, certificate, login.Token);
        return Services.Authorizer.AdmitAsync(credentials, access, CancellationToken.None);
    }
}
