using System.Text;
using System.Text.Json.Nodes;
using Quorate.Cli.Tests.Fakes;
using Quorate.Client;

namespace Quorate.Cli.Tests.Keys;

/// <summary>A revert, copy or move of more keys than fit in one revision.</summary>
[Trait("Tier", "Extended")]
public sealed class EditInPartsTests(RealNode node) : IClassFixture<RealNode>, IAsyncLifetime
{
    private const int Keys = 21_000;

    private readonly string _folder = $"{Guid.NewGuid():N}/";

    private IQuorateClient Client => node.Cluster.Client;

    public async Task InitializeAsync()
    {
        // Granting a lease waits for the feature level that history needs.
        await RunAsync("put ready 1 --ttl 1h");
        foreach (var numbers in Enumerable.Range(0, Keys).Chunk(Keys / 3))
        {
            await Client.Transactions.RunAsync(transaction =>
            {
                Array.ForEach(numbers, number => transaction.Put($"{_folder}{number:D5}", $"{number}"));
                return Task.CompletedTask;
            });
        }
    }

    public Task DisposeAsync() => Task.CompletedTask;

    [Fact]
    public async Task Script_must_opt_in_with_the_command_that_the_error_names()
    {
        var deleted = await DeleteAsync();

        var rejected = await RunAsync($"revert --revision {deleted} --yes");
        var command = rejected.Error.Split('`')[1]["quorate ".Length..];
        var unconfirmed = await RunAsync(command);
        var dryRun = await RunAsync($"{command} --dry-run");
        Assert.Equal((1, 1, 0L), (rejected.ExitCode, unconfirmed.ExitCode, await CountAsync(_folder)));
        var done = await RunAsync($"{command} --yes");

        Assert.Equal(Keys, dryRun.Out.Split('\n').Count(line => line.StartsWith('+')));
        Assert.Contains("not atomic", done.Error);
        Assert.EndsWith(
            $"Wrote 5 revisions from {deleted + 1} to {deleted + 5}: {Keys} added, 0 changed, 0 deleted\n", done.Out);
        Assert.Equal(Keys, await CountAsync(_folder));
        Assert.Empty((await Client.Transactions.DescribeAsync()).Claims);
    }

    [Fact]
    public async Task Interrupted_undo_keeps_its_history_and_continues_on_a_terminal()
    {
        var deleted = await DeleteAsync();
        var first = await Client.History.RevertRevisionAsync(deleted, options: new() { InParts = true });

        var compaction = await RunAsync("compact");
        var declined = await AtTerminalAsync($"revert --revision {deleted}", "n");
        var accepted = await AtTerminalAsync($"revert --revision {deleted}", "y");
        var repeated = await RunAsync($"revert --revision {deleted} --in-parts --yes");

        Assert.Contains("is pinned", compaction.Error);
        Assert.Contains($"{Keys - first.Differences.Count} to add. Revert in 4 parts?", declined.Out);
        Assert.Equal((1, 0, Keys), (declined.ExitCode, accepted.ExitCode, await CountAsync(_folder)));
        Assert.EndsWith("Nothing to change\n", repeated.Out);
        Assert.Empty((await Client.Transactions.DescribeAsync()).Claims);
    }

    [Fact]
    public async Task Conflict_in_the_last_part_is_found_before_the_first_is_written()
    {
        var deleted = await DeleteAsync();
        await Client.Kv.PutAsync($"{_folder}{Keys - 1}", "newer");

        var run = await RunAsync($"revert --revision {deleted} --in-parts --yes");

        Assert.Contains("was changed again", run.Error);
        Assert.Equal((1, 1L), (run.ExitCode, await CountAsync(_folder)));
    }

    [Fact]
    public async Task Revert_to_a_point_works_although_only_a_policy_keeps_the_history()
    {
        await RunAsync($"policy set {_folder} --keep-history 1h");
        var deleted = await DeleteAsync();
        await Client.Kv.PutAsync($"{_folder}new", "1");
        Assert.Equal(0, (await RunAsync("compact")).ExitCode);

        var run = await RunAsync($"revert {_folder} --to {deleted - 1} --in-parts --yes --json");

        var json = JsonNode.Parse(run.Out)!;
        Assert.Equal((Keys, 1, 5), ((int)json["added"]!, (int)json["deleted"]!, (int)json["parts"]!));
        Assert.Equal(Keys, await CountAsync(_folder));
    }

    [Fact]
    public async Task Interrupted_copy_continues_without_overwrite_and_a_move_takes_every_key()
    {
        var (copies, moved) = ($"copy-{_folder}", $"moved-{_folder}");
        await Client.History.CopyAsync(_folder, copies, new() { IsPrefix = true, InParts = true });

        var whole = await RunAsync($"cp {_folder} {copies} --prefix");
        var copy = await RunAsync($"cp {_folder} {copies} --prefix --in-parts");
        var move = await RunAsync($"mv {copies} {moved} --prefix --in-parts");

        Assert.Contains($"`quorate cp {_folder} {copies} --prefix --in-parts", whole.Error);
        Assert.Equal((0, 0), (copy.ExitCode, move.ExitCode));
        Assert.Equal((Keys, 0, Keys), (await CountAsync(_folder), await CountAsync(copies), await CountAsync(moved)));
    }

    private async Task<long> DeleteAsync() => (await Client.Kv.DeleteAsync(KeyRange.Prefix(_folder))).Header.Revision;

    private async Task<long> CountAsync(string prefix) =>
        (await Client.Kv.GetAsync(KeyRange.Prefix(prefix), new() { CountOnly = true })).Count;

    private Task<TestRun> RunAsync(string line) => node.RunAsync(line.Split(' '));

    private Task<TestRun> AtTerminalAsync(string line, string answer) => TestRun.OfAsync(
        ["--endpoints", node.Endpoint, .. line.Split(' ')], terminal: true, Encoding.UTF8.GetBytes($"{answer}\n"),
        interactive: true, environment: ["NO_COLOR=1", .. TestRun.LongTimeouts]);
}
