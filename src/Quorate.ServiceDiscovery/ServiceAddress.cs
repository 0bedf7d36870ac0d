using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.Extensions.ServiceDiscovery;
using Quorate.Client;

namespace Quorate.ServiceDiscovery;

/// <summary>The address of a service instance, as docs/format/discovery.md describes it.</summary>
/// <param name="Scheme">The scheme that the instance serves, or null if its registration names none.</param>
/// <param name="Host">A DNS name or an IP address, with brackets if it is IPv6.</param>
/// <param name="Port">The port.</param>
internal sealed record ServiceAddress(string? Scheme, string Host, int Port)
{
    private const string SharedKind = "shared";

    public string Authority => $"{Host}:{Port}";

    /// <summary>The authorities that a server at this address occupies. Kestrel binds localhost to two.</summary>
    public string[] Claims => Host == "localhost" ? [$"127.0.0.1:{Port}", $"[::1]:{Port}"] : [Authority];

    /// <summary>Whether the application declares that other services use the address too, as with a gateway.</summary>
    public bool IsShared { get; init; }

    /// <summary>Whether replicas of the service may register the address too. This is not stored.</summary>
    public bool MayHaveReplicas { get; init; }

    /// <summary>The ID of the application that registered the address, or null if it stored none.</summary>
    public string? Owner { get; init; }

    /// <summary>The host name of the only machine on which the address is valid, or null for all machines.</summary>
    public string? Machine { get; init; }

    public bool IsOnAnotherMachine =>
        Machine is not null && !Machine.Equals(Dns.GetHostName(), StringComparison.OrdinalIgnoreCase);

    /// <summary>Decodes a registration, or returns null if it is invalid.</summary>
    public static ServiceAddress? Decode(Bytes value)
    {
        try
        {
            using var json = JsonDocument.Parse(value.Memory);
            var scheme = FindText(json.RootElement, "Metadata");
            var isShared = FindText(json.RootElement, "Kind") == SharedKind;
            var machine = FindText(json.RootElement, "Machine");
            return Parse(FindText(json.RootElement, "Addr") ?? "", IsHttp(scheme) ? scheme : null) is { } address
                ? address with { IsShared = isShared, Machine = machine, Owner = FindText(json.RootElement, "Owner") }
                : null;
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            return null;
        }
    }

    /// <summary>Parses <c>host:port</c> or an HTTP URL without a path, or returns null.</summary>
    public static ServiceAddress? Parse(string text, string? scheme)
    {
        var isUrl = text.Contains("://", StringComparison.Ordinal);
        return Uri.TryCreate(isUrl ? text : $"tcp://{text}", UriKind.Absolute, out var url)
            && url is { Port: > 0, Host.Length: > 0, PathAndQuery: "/", UserInfo: "" } && (!isUrl || IsHttp(url.Scheme))
                ? new(isUrl ? url.Scheme : scheme, url.Host, url.Port)
                : null;
    }

    // The metadata is a string, because gRPC for Go compares it with ==, which panics for a JSON object.
    public Bytes Encode()
    {
        var json = new JsonObject { ["Op"] = 0, ["Addr"] = Authority, ["Metadata"] = Scheme, ["Owner"] = Owner };
        if (IsShared)
        {
            json["Kind"] = SharedKind;
        }

        if (Machine is not null)
        {
            json["Machine"] = Machine;
        }

        return json.ToJsonString();
    }

    /// <summary>Converts the address of a service for the service discovery library, or returns null.</summary>
    public ServiceEndpoint? ToEndpoint(string service, ServiceEndpointProviderOptions options)
    {
        if (ServiceEndpoint.TryParse(ToString(), out var endpoint) && options.ShouldApplyHostNameMetadata(endpoint))
        {
            endpoint.Features.Set<IHostNameFeature>(new HostNameFeature(service));
        }

        return endpoint;
    }

    public override string ToString() => Scheme is null ? Authority : $"{Scheme}://{Authority}";

    private static bool IsHttp(string? scheme) => scheme is "http" or "https";

    // Go's JSON decoder ignores the case of property names.
    private static string? FindText(JsonElement json, string name) => json.EnumerateObject()
        .Where(one => one.Value.ValueKind == JsonValueKind.String)
        .Where(one => one.Name.Equals(name, StringComparison.OrdinalIgnoreCase))
        .Select(static one => one.Value.GetString()).LastOrDefault();

    private sealed record HostNameFeature(string HostName) : IHostNameFeature;
}
