namespace Quorate.Mvcc;

/// <summary>
/// A read through a restricted view could have included keys that its user may not read. Requests should be authorized
/// before that, but they choose the keys, and the store is unharmed. So only the request fails, and the node continues.
/// </summary>
internal sealed class OutOfScopeException() : Exception("The read includes keys that the user may not read.");
