// Muon (Jordan et al. 2024, "Muon: An optimizer for hidden layers in neural networks"): momentum, made orthogonal before each step.
#pragma once
#include <cmath>

#include "matrix.h"

// A matrix of SIDE rows that is trained.
class Trained {
public:
    float* weights = nullptr;
    int columns = 0;

    // Every weight moves by about `rate`. The gradient is used up.
    void step(float* gradient, float rate) {
        constexpr float MOMENTUM = .9f;
        _momentum.resize(SIDE * columns);
        float* momentum = _momentum.data();
        for (int i = 0, count = SIDE * columns; i < count; i++) {
            momentum[i] = MOMENTUM * momentum[i] + gradient[i];
            gradient[i] += MOMENTUM * momentum[i];
        }
        add_product(whitening(gram(gradient)), gradient, weights, columns, -rate * std::sqrt(float(columns)));
    }

private:
    Buffer _momentum;

    // target += scale * square * rows
    static void add_product(const Sums& square, const float* rows, float* target, int columns, float scale) {
        constexpr int AT_ONCE = 8;
        for (int n = 0; n < columns; n += LANES) {
            // Long rows fall into one set of the cache and push each other out.
            Floats strip[SIDE];
            for (int k = 0; k < SIDE; k++)
                strip[k] = lanes(rows + k * columns + n);
            for (int m = 0; m < SIDE; m += AT_ONCE) {
                Floats sums[AT_ONCE] = {};
                for (int k = 0; k < SIDE; k++)
                    for (int i = 0; i < AT_ONCE; i++)
                        sums[i] += square.at[m + i][k] * strip[k];
                for (int i = 0; i < AT_ONCE; i++)
                    lanes(target + (m + i) * columns + n) += scale * sums[i];
            }
        }
    }

    static Sums product(const Sums& a, const Sums& b) {
        Sums result{};
        add_product(a, b.at[0], result.at[0], SIDE, 1);
        return result;
    }

    // G G'
    Sums gram(const float* rows) const {
        Sums result;
        for (int a = 0; a < SIDE; a += 4)
            for (int b = 0; b <= a; b += 4) {
                Floats sums[4][4] = {};
                for (int n = 0; n < columns; n += LANES)
                    for (int i = 0; i < 4; i++)
                        for (int j = 0; j < 4; j++)
                            sums[i][j] += lanes(rows + (a + i) * columns + n) * lanes(rows + (b + j) * columns + n);
                for (int i = 0; i < 16; i++) {
                    float sum = 0;
                    for (int lane = 0; lane < LANES; lane++)
                        sum += sums[i / 4][i % 4][lane];
                    result.at[a + i / 4][b + i % 4] = result.at[b + i % 4][a + i / 4] = sum;
                }
            }
        return result;
    }

    // Q, so that Q G is about orthogonal. These are the paper's Newton-Schulz steps X <- (a + b X X' + c (X X')^2) X, done on the small X X' alone.
    static Sums whitening(Sums square) {
        float trace = 1e-30f;
        for (int i = 0; i < SIDE; i++)
            trace += square.at[i][i];
        Sums result{};
        for (int i = 0; i < SIDE; i++) {
            result.at[i][i] = 1 / std::sqrt(trace);
            for (float& value : square.at[i])
                value /= trace;
        }
        for (int round = 0; round < 4; round++) {
            Sums factor = product(square, square);
            for (int i = 0; i < SIDE; i++)
                for (int j = 0; j < SIDE; j++)
                    factor.at[i][j] = 3.4445f * (i == j) - 4.7750f * square.at[i][j] + 2.0315f * factor.at[i][j];
            result = product(factor, result);
            square = product(factor, product(square, factor));
        }
        return result;
    }
};
