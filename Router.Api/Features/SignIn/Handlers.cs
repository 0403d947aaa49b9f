using System.Text.Encodings.Web;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authentication.JwtBearer;
using Microsoft.AspNetCore.Authentication.OpenIdConnect;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;

namespace Router.Api.Features.SignIn;

/// <summary>
/// ASP.NET's handlers, each for one request, since their options hold what was just read from the provider and the store.
/// They get no log, because at its lowest levels they write tokens to it.
/// </summary>
internal static class Handlers
{
    public const string Scheme = "company";

    public static Task<JwtBearerHandler> StartAsync(JwtBearerOptions options, HttpContext context) =>
        StartAsync(new JwtBearerHandler(new Fixed<JwtBearerOptions>(options), NullLoggerFactory.Instance, UrlEncoder.Default), context);

    public static Task<OpenIdConnectHandler> StartAsync(OpenIdConnectOptions options, HttpContext context) => StartAsync(
        new OpenIdConnectHandler(new Fixed<OpenIdConnectOptions>(options), NullLoggerFactory.Instance, HtmlEncoder.Default, UrlEncoder.Default), context);

    private static async Task<T> StartAsync<T>(T handler, HttpContext context) where T : IAuthenticationHandler
    {
        await handler.InitializeAsync(new(Scheme, null, typeof(T)), context);
        return handler;
    }

    private sealed class Fixed<T>(T value) : IOptionsMonitor<T>
    {
        public T CurrentValue => value;

        public T Get(string? name) => value;

        public IDisposable? OnChange(Action<T, string?> listener) => null;
    }
}
