using Quorate.Compat.Tests.Alike;
using Quorate.Compat.Tests.Servers;

namespace Quorate.Compat.Tests.Etcdctl;

/// <summary>etcdctl prints the same output for a single Quorate member as for a single etcd member.</summary>
public sealed class EtcdctlLoneTests(LoneMembers pair) : EtcdctlTests(pair), IClassFixture<LoneMembers>;

/// <summary>Compares etcdctl's output for clusters of three members.</summary>
[Trait("Tier", "Nightly")]
public sealed class EtcdctlThreeTests(ThreeMembers pair) : EtcdctlTests(pair), IClassFixture<ThreeMembers>;

/// <summary>Runs every command in every output format against both clusters, in the same order.</summary>
public abstract class EtcdctlTests(Pair pair)
{
    [TheoryNeeding(Needs.Etcd)]
    [InlineData("simple")]
    [InlineData("json")]
    [InlineData("fields")]
    [InlineData("table")]
    public async Task Output_matches_etcd(string form)
    {
        using var etcd = new EtcdctlSide(new Side("etcd", pair.EtcdUrls[0]), pair.EtcdUrls, form);
        using var quorate = new EtcdctlSide(new Side("quorate", pair.QuorateUrls[0]), pair.QuorateUrls, form);
        await Task.WhenAll(etcd.BeginAsync(), quorate.BeginAsync());

        var differences = new List<string>();
        foreach (var call in EtcdctlCall.All)
        {
            var answers = await Task.WhenAll(etcd.AskAsync(call), quorate.AskAsync(call));
            if (answers[0] != answers[1])
            {
                // The summary of a CI run shows only the start and the end of a long message.
                var first = answers[0].Split('\n').Zip(answers[1].Split('\n'))
                    .FirstOrDefault(static lines => lines.First != lines.Second);
                differences.Add(
                    $"etcdctl {call.Words}: first difference {first}\n"
                    + $"--- etcd\n{answers[0]}\n--- quorate\n{answers[1]}");
            }
        }

        Assert.True(differences.Count == 0, string.Join("\n\n", differences));
    }
}
