using Quorate.Server.Api.Grpc;
using Quorate.Server.Api.Grpc.Gateway;
using Quorate.Server.Tests.Http;

namespace Quorate.Server.Tests;

/// <summary>HTTP routes and gRPC methods that clients depend on never disappear or change.</summary>
public sealed class SurfaceTests
{
    [Fact]
    public async Task Http_routes_are_never_removed()
    {
        await using var api = await ApiUnderTest.StartAsync();

        GoldenList.Verify("http", api.Api.Routes.All.SelectMany(
            route => route.Allowed.Split(", ").Select(method => $"{route.Path} {method}")));
    }

    [Fact]
    public void Gateway_routes_are_never_removed() => GoldenList.Verify(
        "gateway",
        JsonGateway.Beginnings.Select(prefix => $"{prefix}*").Concat(
            RpcTable.Paths.Keys.Select(path => $"/v3/{path}").Select(path => $"{path} = {RpcTable.FindMethod(path)}")));

    [Fact]
    public async Task Grpc_methods_are_never_removed()
    {
        await using var api = await ApiUnderTest.StartAsync();

        GoldenList.Verify("grpc", api.Grpc.Methods.Select(method => $"{method.FullName} {method.Type}"));
    }
}
