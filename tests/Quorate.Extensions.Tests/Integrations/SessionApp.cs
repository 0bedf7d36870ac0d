using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Quorate.Client;

namespace Quorate.Extensions.Tests.Integrations;

/// <summary>A web application that counts a visitor's requests in the session.</summary>
internal static class SessionApp
{
    public static async Task<WebApplication> StartAsync(IQuorateClient client)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        builder.Services.AddSingleton(client).AddDistributedMemoryCache().AddSession().AddQuorateDistributedCache();
        builder.Services.AddDataProtection().SetApplicationName("visits").PersistKeysToQuorate();
        var app = builder.Build();
        app.UseSession();
        app.Run(http =>
        {
            var visits = (http.Session.GetInt32("visits") ?? 0) + 1;
            http.Session.SetInt32("visits", visits);

            // The middleware saves the session before the response ends, so the next request sees the new count.
            return http.Response.WriteAsync($"visit {visits}");
        });
        await app.StartAsync();
        return app;
    }

    public static HttpClient NewBrowser() => new(new SocketsHttpHandler { UseProxy = false });
}
