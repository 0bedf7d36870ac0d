using Quorate.Compat.Tests.Migration;
using Quorate.Compat.Tests.Servers;

namespace Quorate.Compat.Tests.Clients;

/// <summary>The commands that give settings and locks to other programs need only etcd's API.</summary>
public sealed class ProgramCommandTests(LoneMembers pair) : IClassFixture<LoneMembers>
{
    [FactNeeding(Needs.Etcd, "bash", "diff")]
    public async Task Directories_variables_and_locks_work_against_etcd()
    {
        await using var script = new Script(
            $$"""
            export QUORATE_ENDPOINTS={{pair.EtcdUrls[0]}} QUORATE_COMMAND_TIMEOUT=2m QUORATE_DIAL_TIMEOUT=2m
            mkdir source
            for number in {1..130}; do echo -n $number > source/K$number; done
            quorate import source --prefix app
            rm source/K1
            quorate import source --prefix app --prune
            quorate export copy/ --prefix app
            diff -r source copy
            quorate exec app -- sh -c 'echo "K2 is $K2"'
            quorate lock builds --limit 2 -- "${program[@]}" locks builds
            """);

        await script.FinishAsync();

        Assert.Contains("130 added, 0 changed, 0 deleted, 0 unchanged (several transactions)", script.Output);
        Assert.Contains("0 added, 0 changed, 1 deleted, 129 unchanged (one transaction)", script.Output);
        Assert.Contains("K2 is 2", script.Output);
        Assert.Matches("_semaphores/builds +semaphore +- ", script.Output);
    }
}
