using Quorate.Compat.Tests.Alike;
using Quorate.Compat.Tests.Servers;

namespace Quorate.Compat.Tests.Etcdctl;

/// <summary>etcd's own command line prints the same at a lone member of Quorate as at one of real etcd.</summary>
public sealed class EtcdctlLoneTests(LoneMembers pair) : EtcdctlTests(pair), IClassFixture<LoneMembers>;

/// <summary>The same at three members.</summary>
public sealed class EtcdctlThreeTests(ThreeMembers pair) : EtcdctlTests(pair), IClassFixture<ThreeMembers>;

/// <summary>Every command in every form, at both, in the same order.</summary>
public abstract class EtcdctlTests(Pair pair)
{
    [TheoryNeeding(Needs.Etcd)]
    [InlineData("simple")]
    [InlineData("json")]
    [InlineData("fields")]
    [InlineData("table")]
    public async Task Output_is_alike(string form)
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
                differences.Add($"etcdctl {call.Words}\n--- etcd\n{answers[0]}\n--- quorate\n{answers[1]}");
            }
        }

        Assert.True(differences.Count == 0, string.Join("\n\n", differences));
    }
}
