using Quorate.Mvcc;
using Quorate.Node;
using static Quorate.Simulator.OperationBook;

namespace Quorate.Simulator;

/// <summary>
/// Clients that change users and roles, log in and write keys at random members. As in the service layer, a command
/// carries its user and that member's auth revision, which may be stale. <see cref="AuthChecker"/> checks the effects.
/// </summary>
internal sealed class AuthClients(SimCluster cluster, int count, SimRandom random) : IProposalWaiter
{
    private static readonly string[] Users = ["u1", "u2", "u3"];
    private static readonly string[] Roles = ["r1", "r2"];
    private static readonly string[] Keys = ["a", "b", "c"];
    private uint _tokens;

    /// <summary>Starts the clients. They run until the faults end.</summary>
    public void Begin()
    {
        for (var client = 0; client < count; client++)
        {
            ScheduleRequest();
        }
    }

    public void Completed(in ProposeOutcome outcome)
    {
        if (outcome is { IsDone: true, Result.Error: ApplyError.PermissionDenied or ApplyError.UserNameEmpty })
        {
            cluster.Table.Count(
                outcome.Result.Error == ApplyError.PermissionDenied ? FaultKind.AuthDenied : FaultKind.AuthUnnoticed);
        }
    }

    private void ScheduleRequest() => cluster.Events.After(1 + random.Exponential(50_000), () =>
    {
        if (!cluster.IsFaulty)
        {
            return;
        }

        if (random.Pick(cluster.WatchedNodes) is { IsUp: true, Member.Auth: var auth } node)
        {
            var (user, command) = Draw(auth);
            var bytes = CommandCodec.ToBytes(command, auth.IsEnabled ? new CommandHead(user, auth.Revision) : default);
            var process = node.Process!;

            // Delay the proposal, so that users and roles can change after its auth revision was read.
            cluster.Events.After(1 + random.Exponential(random.Chance(0.3) ? 500_000 : 1000), () =>
                node.Enter(process, () => node.Member!.Propose(bytes, 2 * cluster.Plan.ElectionTicks, this)));
        }

        ScheduleRequest();
    });

    private (string User, Command Command) Draw(AuthTable auth)
    {
        var (user, role, key) = (random.Pick(Users), random.Pick(Roles), Bytes(random.Pick(Keys)));
        var administrator = random.Chance(0.9) ? AuthTable.Root : random.Pick(Users);
        return random.Below(40) switch
        {
            < 2 => (administrator, new AuthCommand.AddUser(AuthTable.Root, Bytes("hash"))),
            < 4 => (administrator, new AuthCommand.GrantRole(AuthTable.Root, AuthTable.Root)),
            < 7 => (administrator, new AuthCommand.Enable()),
            7 => (administrator, new AuthCommand.Disable()),
            < 11 => (administrator, new AuthCommand.AddUser(user, Bytes("hash"))),
            11 => (administrator, new AuthCommand.DeleteUser(user)),
            12 => (administrator, new AuthCommand.ChangePassword(user, Bytes("hash"))),
            < 15 => (administrator, new AuthCommand.AddRole(role)),
            15 => (administrator, new AuthCommand.DeleteRole(role)),
            < 19 => (administrator, new AuthCommand.GrantRole(user, role)),
            19 => (administrator, new AuthCommand.RevokeRole(user, role)),
            < 23 => (administrator, new AuthCommand.GrantPermission(role, new KeyPermission(KeyAccess.Write, key, []))),
            23 => (administrator, new AuthCommand.RevokePermission(role, key)),
            < 28 => (user, new AuthCommand.IssueToken(
                new TokenHash(0, ++_tokens), user, IssuedAt: 1, auth.Users.Find(user)?.PasswordRevision ?? 0)),
            _ => (user, new PutCommand(key, Bytes(user))),
        };
    }
}
