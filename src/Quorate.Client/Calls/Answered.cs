namespace Quorate.Client.Calls;

/// <summary>A response and the endpoint that sent it.</summary>
/// <param name="Value">The response.</param>
/// <param name="From">The endpoint.</param>
internal readonly record struct Answered<T>(T Value, Endpoint From);
