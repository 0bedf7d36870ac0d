using System.Globalization;
using System.Text.RegularExpressions;
using Quorate.Client;

namespace Quorate.Extensions.Tests.Sample;

/// <summary>Runs the web farm sample as several processes.</summary>
[Trait("Tier", "System")]
public sealed class WebFarmTests : IDisposable
{
    private readonly TempFolder _data = new();
    private readonly List<WebFarmInstance> _instances = [];

    // Like a browser, this client shares cookies among all ports of a host, and therefore among all web instances.
    private readonly HttpClient _browser = new(new SocketsHttpHandler { UseProxy = false });

    [Fact]
    public async Task Login_session_state_and_background_job_survive_the_loss_of_a_web_instance()
    {
        string[] names = ["web1", "web2", "web3"];
        var members = string.Join(',', names.Select(static name => $"{name}=http://{Ports.TakeAddress()}"));
        _instances.AddRange(names.Select(name => new WebFarmInstance(name, members, _data)));
        await WaitAsync("the job starts", () => Task.FromResult(_instances.Any(static one => one.Ticks.Any())));
        var victim = _instances.MaxBy(static one => one.Ticks.LastOrDefault().FencingToken)!;
        var survivors = _instances.Except([victim]).ToArray();
        await using var client = new QuorateClient(new QuorateClientOptions
        {
            Endpoints = [.. survivors.Select(static one => one.ClientUrl)],
            CallTimeout = TimeSpan.FromMinutes(2),
            LeaderTimeout = TimeSpan.FromMinutes(2),
        });
        await WaitForPageAsync(victim, "<h1>Hello, guest</h1>");
        (await _browser.PostAsync($"{victim.Url}/signin", new FormUrlEncodedContent([new("name", "<ada>")]))).Dispose();
        await client.Kv.PutAsync("config/Greeting", "Welcome");
        var visits = await WaitForPageAsync(victim, "<h1>Welcome, &lt;ada&gt;</h1>");

        victim.Process.Kill();
        await victim.Process.AwaitExitAsync();

        var killedAt = DateTimeOffset.Now;
        foreach (var survivor in survivors)
        {
            var later = await WaitForPageAsync(survivor, "<h1>Welcome, &lt;ada&gt;</h1>");
            Assert.True(later > visits, $"visit {later} at {survivor.Name} does not continue from {visits}");
            visits = later;
        }

        await WaitAsync("the job resumes", () => Task.FromResult(
            survivors.Sum(one => one.Ticks.Count(tick => tick.Time > killedAt)) >= 2));

        // Each fencing token belongs to one instance, and all job ticks with one token precede those with the next.
        var ticks = _instances.SelectMany(static one => one.Ticks, static (one, tick) => (one.Name, tick))
            .OrderBy(static one => one.tick.Time).Select(static one => (one.tick.FencingToken, one.Name)).ToList();
        Assert.Equal(ticks.OrderBy(static tick => tick.FencingToken), ticks);
        Assert.Equal(ticks.DistinctBy(static tick => tick.FencingToken), ticks.Distinct());
    }

    [Fact]
    public async Task Two_copies_with_their_own_prefixes_share_a_cluster_without_seeing_each_other()
    {
        var members = $"shop=http://{Ports.TakeAddress()},blog=http://{Ports.TakeAddress()}";
        var shop = new WebFarmInstance("shop", members, _data, "Quorate:Client:Prefix=shop/");
        var blog = new WebFarmInstance("blog", members, _data, "Quorate:Client:Prefix=blog/");
        _instances.AddRange(shop, blog);
        await using var client = new QuorateClient($"{shop.ClientUrl};Timeout=2m;LeaderTimeout=2m");

        await client.Kv.PutAsync("shop/config/Greeting", "Welcome");
        await WaitForPageAsync(shop, "<h1>Welcome, guest</h1>");
        (await _browser.PostAsync($"{shop.Url}/signin", new FormUrlEncodedContent([new("name", "ada")]))).Dispose();
        await WaitForPageAsync(shop, "<h1>Welcome, ada</h1>");

        // The browser sends the shop's cookies to the blog too, which has neither their keys nor their session.
        Assert.Equal(1, await WaitForPageAsync(blog, "<h1>Hello, guest</h1>"));
        await WaitForPageAsync(shop, " on shop.</p>");
        await WaitForPageAsync(blog, " on blog.</p>");
        var stored = await client.Kv.GetAsync(KeyRange.All);
        Assert.Equal(["blog", "shop"], stored.KeyValues.Select(static one => $"{one.Key}".Split('/')[0]).Distinct());
    }

    [Fact]
    public async Task Environment_overrides_the_shared_settings_and_the_scheduled_job_saves_reports()
    {
        var web = new WebFarmInstance(
            "web", $"web=http://{Ports.TakeAddress()}", _data, "environment=Staging", "Report:Cron=* * * * * *");
        _instances.Add(web);
        await using var client = new QuorateClient($"{web.ClientUrl};Timeout=2m;LeaderTimeout=2m");

        await client.Kv.PutAsync("config-Staging/Greeting", "Howdy");
        await client.Kv.PutAsync("config/Greeting", "Welcome");
        await WaitForPageAsync(web, "<h1>Howdy, guest</h1>");
        await client.Kv.DeleteAsync("config-Staging/Greeting");

        await WaitForPageAsync(web, "<h1>Welcome, guest</h1>");
        await WaitForPageAsync(web, " UTC, counted by web.</p>");
    }

    public void Dispose()
    {
        _instances.ForEach(static instance => instance.Dispose());
        _browser.Dispose();
        _data.Dispose();
    }

    // Returns the visit number on the page.
    private async Task<int> WaitForPageAsync(WebFarmInstance instance, string text)
    {
        var page = "";
        await WaitAsync($"{instance.Name} shows {text}", async () =>
        {
            try
            {
                return (page = await _browser.GetStringAsync(instance.Url)).Contains(text, StringComparison.Ordinal);
            }
            catch (HttpRequestException)
            {
                return false;
            }
        });
        return int.Parse(Regex.Match(page, @"Visit (\d+)").Groups[1].Value, CultureInfo.InvariantCulture);
    }

    private async Task WaitAsync(string what, Func<Task<bool>> holds)
    {
        try
        {
            await Wait.UntilAsync(holds, 2 * Wait.Limit);
        }
        catch (TimeoutException)
        {
            var logs = _instances.SelectMany(static one => one.Process.Lines.TakeLast(15).Prepend($"{one.Name}:"));
            Assert.Fail($"Timed out before {what}.\n{string.Join('\n', logs)}");
        }
    }
}
