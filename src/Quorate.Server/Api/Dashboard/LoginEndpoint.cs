using Quorate.Server.Api.Http;
using Quorate.Server.Services;

namespace Quorate.Server.Api.Dashboard;

/// <summary><c>POST /ui/api/login</c>: etcd's <c>Authenticate</c>, which also works with the gateway off.</summary>
internal sealed class LoginEndpoint(AuthCalls users, Responder responder)
{
    /// <summary>Exchanges a name and a password for a token.</summary>
    public async Task PostAsync(ClusterRequest request)
    {
        var http = request.Http;
        var fields = await JsonFields.ReadAsync(http);
        var (name, password) = (fields.Required("name"), fields.Text("password") ?? "");
        if (fields.Fault is { } fault)
        {
            await responder.SendErrorAsync(http, ApiError.Invalid(fault));
            return;
        }

        http.Features.Set(new AuditTarget($"user {name}"));
        if (!(await users.LogInAsync(name, password, request.Options)).TryGet(out var token, out var failure))
        {
            await responder.SendErrorAsync(http, failure);
            return;
        }

        var buffer = responder.Rent();
        buffer.Json.WriteStartObject();
        buffer.Json.WriteString("token"u8, token);
        buffer.Json.WriteEndObject();
        http.Response.Headers.CacheControl = "no-store";
        await responder.SendAsync(http.Response, buffer);
    }
}
