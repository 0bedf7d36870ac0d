using System.Text;
using Quorate.Cli.Tests.Fakes;

namespace Quorate.Cli.Tests.Input;

/// <summary>A node whose only key is keep=me, and a home directory for input files.</summary>
public abstract class InputFixture(RealNode node) : IClassFixture<RealNode>, IAsyncLifetime
{
    protected const string Unchanged = "keep=me";

    protected string Endpoint => node.Endpoint;

    protected TempFolder Home { get; } = new();

    public async Task InitializeAsync() => Succeeded(await ShellAsync("del -range \"\"; put keep me"));

    public Task DisposeAsync()
    {
        Home.Dispose();
        return Task.CompletedTask;
    }

    /// <summary>Writes a file, and returns its path.</summary>
    protected string Save(string name, byte[] bytes)
    {
        File.WriteAllBytes(Path.Combine(Home, name), bytes);
        return Path.Combine(Home, name);
    }

    protected string Save(string name, string text) => Save(name, Encoding.UTF8.GetBytes(text));

    /// <summary>Returns all keys and values in the store, formatted as <c>a=1|b=2</c>.</summary>
    protected async Task<string> StoreAsync() => string.Join(
        '|', Succeeded(await node.RunAsync("get", "--prefix", "")).Out.Split('\n')[..^1].Chunk(2).Select(
            pair => string.Join('=', pair)));

    private protected Task<TestRun> ShellAsync(string commands) => RunAsync([], "shell", "-c", commands);

    private protected Task<TestRun> ImportAsync(string text, params string[] options) =>
        RunAsync(Encoding.UTF8.GetBytes(text), ["import", "-", .. options]);

    private protected Task<TestRun> RunAsync(byte[] input, params string[] words) => TestRun.OfAsync(
        ["--endpoints", node.Endpoint, .. words],
        input: input, environment: [$"HOME={Home}", .. TestRun.LongTimeouts]);

    private static TestRun Succeeded(TestRun run)
    {
        Assert.True(run.ExitCode == 0, run.Error);
        return run;
    }
}
